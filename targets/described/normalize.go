package described

import (
	"encoding/json"
	"strconv"
	"strings"
)

// normalize returns a store's value in canonical form, or nil for an absent key. Clients write integers, which stores
// return as 7, "7" or 7.0, and many return an empty string or null for an absent key. Anything else is returned
// unchanged, so that the checker reports a value that was never written.
func normalize(text string) *string {
	text = strings.TrimSpace(text)
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var decoded any
	if decoder.Decode(&decoded) == nil && decoder.InputOffset() == int64(len(text)) {
		if value, ok := scalar(decoded); ok && value == nil {
			return nil
		} else if ok {
			text = *value
		}
	}
	if whole, point, _ := strings.Cut(text, "."); point != "" && strings.Trim(point, "0") == "" {
		if _, err := strconv.Atoi(whole); err == nil {
			text = whole
		}
	}
	if text == "" {
		return nil
	}
	return &text
}
