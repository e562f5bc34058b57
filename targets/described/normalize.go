package described

import (
	"encoding/json"
	"strconv"
	"strings"
)

// found returns the value that a store has sent, or nil if it is nothing. Clients write whole numbers, and stores send
// them back in many forms: 7, "7", 7.0. Where there is no key, many send an empty text, or null. What is none of that
// is returned as it is: nobody has written it.
func found(text string) *string {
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
