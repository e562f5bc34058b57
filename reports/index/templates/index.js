// Adds a filter that shows only the rows containing all of its words, such as "etcd stale read". The page works without it.
(() => {
  'use strict';
  const place = document.getElementById('filter'), rows = [...document.querySelectorAll('.runs tbody tr')];
  if (!rows.length) return;
  const find = document.createElement('input'), left = document.createElement('output');
  find.type = 'search'; find.size = 40;
  find.placeholder = 'target, workload, verdict, kind of finding';
  find.setAttribute('aria-label', 'show only rows with these words');
  const apply = () => {
    const words = find.value.toLowerCase().split(/\s+/).filter(Boolean);
    let shown = 0;
    for (const r of rows) {
      const text = r.textContent.toLowerCase();
      r.hidden = !words.every(w => text.includes(w));
      if (!r.hidden) shown++;
    }
    left.textContent = words.length ? ' ' + shown + ' of ' + rows.length + ' rows' : '';
    history.replaceState(null, '', words.length ? '#' + encodeURIComponent(find.value) : location.pathname + location.search);
  };
  find.addEventListener('input', apply);
  place.append('Show ', find, left);
  place.hidden = false;
  if (location.hash) {
    find.value = decodeURIComponent(location.hash.slice(1));
    apply();
  }
})();
