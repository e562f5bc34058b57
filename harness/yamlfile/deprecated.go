package yamlfile

// Check returns text as UTF-8 without a byte order mark, if [Parse] accepts it.
//
// Deprecated: Use [Parse].
func Check(name string, text []byte) ([]byte, error) {
	if _, err := Parse(name, text); err != nil {
		return nil, err
	}
	return normalize(text)
}

// Locate returns the line and column of the value at a path. The line is 0 if there is no such value.
//
// Deprecated: Use [Document.Locate], which does not parse the text again.
func Locate(text []byte, path string) (line, column int) {
	d, err := Parse("", text)
	if err != nil {
		return 0, 0
	}
	return d.Locate(path)
}
