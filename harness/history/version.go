package history

import (
	"encoding/json"
	"errors"
	"fmt"
)

// ErrNewer means that a file has a newer format than this sunder reads. The file is not damaged, and must stay as it
// is.
var ErrNewer = errors.New("upgrade sunder to read it")

// CheckVersion returns an error that wraps [ErrNewer] if a file's version is above the supported one. The reader of
// every stored format calls it before it decodes anything else, because any other field may have changed.
func CheckVersion(version, supported int) error {
	if version > supported {
		return fmt.Errorf("it has format version %d, but this sunder reads only up to version %d; %w",
			version, supported, ErrNewer)
	}
	return nil
}

// VersionOf returns the integer that a JSON object has under a key, or 0 if it has none.
func VersionOf(object []byte, key string) (version int) {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(object, &fields) // decoding the file reports what is wrong with it
	_ = json.Unmarshal(fields[key], &version)
	return version
}
