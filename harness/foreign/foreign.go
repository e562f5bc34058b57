// Package foreign makes text from outside sunder, such as a server's answer, safe to put into a message or a command.
package foreign

import (
	"strings"
	"unicode"

	"github.com/sunder-dev/sunder/harness/secret"
)

// Clip shortens s to at most n characters. A shortened text ends with an ellipsis. It masks secrets first, because half
// of one could not be recognized later.
func Clip(s string, n int) string {
	s = secret.Mask(s)
	count, cut := 0, 0
	for i := range s {
		if count == n {
			return s[:cut] + "…"
		}
		count, cut = count+1, i
	}
	return s
}

// Printable is like [Clip], and also replaces everything that a terminal might interpret: white space with a space,
// and other unprintable characters and invalid UTF-8 with U+FFFD.
func Printable(s string, n int) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsPrint(r):
			return r
		case unicode.IsSpace(r):
			return ' '
		}
		return unicode.ReplacementChar
	}, Clip(s, n))
}

// Quote makes a word safe for a shell.
func Quote(word string) string {
	if word != "" && !strings.ContainsFunc(word, func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./=,:@+%", r)
	}) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
