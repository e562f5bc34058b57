// Package figures keeps the measured figures of the manual equal to the score and benchmark files in docs. It has only
// tests.
//
// A page marks a figure as <!--name-->text<!--/-->. "make docs" rewrites the text, and "make test" fails if it is out
// of date.
package figures
