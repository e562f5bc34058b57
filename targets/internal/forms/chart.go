package forms

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// This file reads a manifest that is too large to parse at once, such as a rendered chart, one document at a time.

// maxValues limits the values of such manifests, because aliases can multiply those of each document.
const maxValues = 4_000_000

var (
	topLevelKind = regexp.MustCompile(`(?m)^kind:[ \t]*["']?(\w+)`)
	lineEnds     = strings.NewReplacer("\r\n", "\n", "\r", "\n")
)

// decode is [yamlfile.Text] without its limit.
func decode(content []byte) string {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), content) // it replaces what it cannot decode
	return lineEnds.Replace(string(text))
}

func (r *reader) addChart(name, text string) error {
	for line := 1; text != ""; {
		document, _, hasMore := strings.Cut(text, "\n---")
		if hasMore {
			document = text[:len(document)+1]
		}
		if err := r.addDocument(name, line, document); err != nil {
			return fmt.Errorf("%s:%d: in the document that begins here: %w", name, line, err)
		}
		line += strings.Count(document, "\n")
		text = text[len(document):]
	}
	return nil
}

func (r *reader) addDocument(name string, line int, text string) error {
	_, tooLarge := yamlfile.Text(name, []byte(text))
	switch kind := topLevelKind.FindStringSubmatch(text); {
	case kind == nil:
	case kind[1] == "CustomResourceDefinition": // these are most of a large chart, and no Pod can refer to one
		text = "kind: " + kind[1]
	case tooLarge != nil && (kind[1] == "ConfigMap" || kind[1] == "Secret"): // such as one of dashboards
		r.skipped = append(r.skipped, fmt.Sprintf("%v in the %s at line %d, which is skipped", tooLarge, kind[1], line))
		text = "kind: " + kind[1]
	}
	documents, err := yamlfile.ParseAll("", []byte(text))
	switch {
	case err != nil && helmAction.MatchString(text):
		return errors.New("sunder does not read an unrendered Helm template; " + renderChart)
	case err != nil:
		return fmt.Errorf("%w; %s", err, giveWorkload)
	}
	for _, document := range documents {
		r.relocate(document, name, line-1)
	}
	if r.values > maxValues {
		return fmt.Errorf("the manifests have more than the limit of %d values; %s", maxValues, giveWorkload)
	}
	r.manifests = append(r.manifests, documents...)
	return nil
}

// relocate gives the values of a document their places in its file, and counts them.
func (r *reader) relocate(n *yamlfile.Node, file string, linesBefore int) {
	r.values++
	n.File = file
	n.Line += linesBefore
	for _, element := range n.List {
		r.relocate(element, file, linesBefore)
	}
	for _, value := range n.Map {
		r.relocate(value, file, linesBefore)
	}
}
