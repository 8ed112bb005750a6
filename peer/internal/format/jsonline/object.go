package jsonline

// ScanObject calls member for each member of the object at the start of text, and returns the
// object's size. It returns 0, perhaps after some calls, unless the object has members, no spaces
// between them, and only strings that need no escapes.
func ScanObject(text []byte, member func(key, value []byte)) (size int) {
	for separator := byte('{'); ; separator = ',' {
		key, ok := plainAfter(text[size:], separator)
		if !ok {
			return 0
		}
		size += len(`{""`) + len(key)
		value, ok := plainAfter(text[size:], ':')
		if !ok {
			return 0
		}
		size += len(`:""`) + len(value)
		member(key, value)
		if size < len(text) && text[size] == '}' {
			return size + 1
		}
	}
}

// objectSize is ScanObject without the members.
func objectSize(text []byte) int { return ScanObject(text, func(_, _ []byte) {}) }

// plainAfter returns the content of the string that follows a separator at the start of text.
func plainAfter(text []byte, separator byte) (content []byte, ok bool) {
	if len(text) < 2 || text[0] != separator || text[1] != '"' {
		return nil, false
	}
	end := 2 + plainPrefix(text[2:])
	return text[2:end], end < len(text) && text[end] == '"'
}
