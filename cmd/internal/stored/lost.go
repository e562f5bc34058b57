package stored

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// Lost returns the paths of the values in a stored JSON document that a rewritten one lacks or has changed.
func Lost(stored, rewritten []byte) (paths []string, err error) {
	kept := map[string]any{}
	if err := walk(rewritten, func(path string, value any) { kept[path] = value }); err != nil {
		return nil, err
	}
	err = walk(stored, func(path string, value any) {
		if kept[path] != value {
			paths = append(paths, path)
		}
	})
	return paths, err
}

// walk visits the scalars of a JSON document.
func walk(document []byte, visit func(path string, value any)) error {
	d := json.NewDecoder(bytes.NewReader(document))
	d.UseNumber()
	var root any
	if err := d.Decode(&root); err != nil {
		return fmt.Errorf("decoding JSON: %w", err)
	}
	var descend func(path string, value any)
	descend = func(path string, value any) {
		switch value := value.(type) {
		case map[string]any:
			for _, key := range slices.Sorted(maps.Keys(value)) {
				descend(path+"."+key, value[key])
			}
		case []any:
			for i, element := range value {
				descend(path+"["+strconv.Itoa(i)+"]", element)
			}
		default:
			visit(path, value)
		}
	}
	descend("", root)
	return nil
}
