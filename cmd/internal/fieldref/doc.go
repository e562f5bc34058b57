// Package fieldref generates the reference of sunder's file formats from the Go types that define them. It has only
// tests, which fail if a page is stale or a field has no description. To update the pages:
//
//	go test ./cmd/internal/fieldref -update
//
// The comments of those types are thus read by users who know no Go. They are translated as follows:
//
//   - The name with which a comment begins is dropped, and the names of the struct's fields become their keys.
//   - A field without a comment shares the row of the field before it, if that one's comment names it.
//   - Quoted text and flags become code, and "nil" becomes "absent".
//   - Paths of the manual's pages become links, and so do doc links. A doc link must name a type that has a section.
//   - Everything from "In Go," on is left out.
package fieldref
