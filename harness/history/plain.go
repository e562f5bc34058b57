package history

// plainValue returns the end of the JSON value at b[i], if it is written as workloads write theirs: without blanks,
// escapes, fractions or exponents, and not deeply nested. It returns 0 for any other text, valid or not. This one pass
// is several times as fast as finding the end and then calling json.Valid.
func plainValue(b []byte, i int) int {
	const maxDepth = 63
	open := uint64(1) // below a leading 1, a bit for each open collection: 1 for an object
	for i < len(b) {
		if open > 1 && open&1 == 1 {
			i = plainString(b, i)
			if i == 0 || i+1 >= len(b) || b[i] != ':' {
				return 0
			}
			i++
		}
		switch c := b[i]; {
		case c-'1' <= 8:
			for i++; i < len(b) && b[i]-'0' <= 9; i++ {
			}
		case c == '0':
			i++
		case c == '"':
			i = plainString(b, i)
			if i == 0 {
				return 0
			}
		case c == '[' || c == '{':
			i++
			if i < len(b) && b[i] == c+2 { // the closing bracket
				i++
				break
			}
			if open>>maxDepth != 0 {
				return 0
			}
			open <<= 1
			if c == '{' {
				open++
			}
			continue
		case hasAt(b, i, "null") || hasAt(b, i, "true"):
			i += 4
		case hasAt(b, i, "false"):
			i += 5
		default:
			return 0
		}
		for ; open > 1 && i < len(b) && b[i] == "]}"[open&1]; i++ {
			open >>= 1
		}
		switch {
		case open == 1 && (i == len(b) || b[i] == ',' || b[i] == '}' || b[i] == ']'):
			return i
		case open == 1 || i == len(b) || b[i] != ',':
			return 0
		}
		i++
	}
	return 0
}

// plainString returns the end of the ASCII string without escapes at b[i], or 0 if there is none.
func plainString(b []byte, i int) int {
	if i >= len(b) || b[i] != '"' {
		return 0
	}
	for i++; i < len(b) && plain[b[i]]; i++ {
	}
	if i == len(b) || b[i] != '"' {
		return 0
	}
	return i + 1
}

// plain marks the bytes that need no escaping in a JSON string.
var plain = func() (is [256]bool) {
	for c := ' '; c <= 0x7f; c++ {
		is[c] = c != '"' && c != '\\'
	}
	return is
}()

func hasAt(b []byte, i int, text string) bool {
	return len(b)-i >= len(text) && string(b[i:i+len(text)]) == text
}
