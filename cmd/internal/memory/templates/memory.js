// Says that the page is old, and adds buttons that copy. The page works without it, because its headline has a date.
(() => {
  'use strict';
  const header = document.querySelector('header');
  for (const note of document.querySelectorAll('.overdue')) {
    if (Date.now() < Number(note.dataset.overdue)) continue;
    const hours = Math.floor((Date.now() - Number(note.dataset.started)) / 3600e3);
    const age = hours < 48 ? hours + ' hours' : Math.floor(hours / 24) + ' days';
    note.textContent = 'This is old: ' + note.dataset.job + ' has not run for ' + age + '. Check that it still starts.';
    note.hidden = false;
    header.classList.replace('valid', 'unknown');
  }

  for (const pre of document.querySelectorAll('.finding pre')) {
    const button = document.createElement('button');
    button.type = 'button';
    button.className = 'copy';
    button.textContent = 'Copy';
    button.addEventListener('click', async () => {
      try {
        await navigator.clipboard.writeText(pre.textContent);
        button.textContent = 'Copied';
      } catch {
        getSelection().selectAllChildren(pre);
        button.textContent = 'Selected: press Ctrl+C';
      }
    });
    pre.before(button);
  }
})();
