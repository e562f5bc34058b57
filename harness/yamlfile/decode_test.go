package yamlfile

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

type sample struct {
	Text   string            `yaml:"text"`
	Words  []string          `yaml:"words,omitempty,flow"`
	Names  map[string]string `yaml:"names"`
	Port   uint16            `yaml:"port"`
	On     *bool             `yaml:"on"`
	Addr   netip.Addr        `yaml:"addr"`
	Any    any               `yaml:"any"`
	Others []sample          `yaml:"others"`
}

func decoded(text string) (s sample, err error) {
	d, err := Parse("f.yaml", []byte(text))
	if err == nil {
		err = d.Decode(&s)
	}
	return s, err
}

func TestDecode(t *testing.T) {
	for text, want := range map[string]sample{
		"# nothing":               {},
		"text: null\nwords:\non:": {},
		"text: 0123456701234567":  {Text: "0123456701234567"},
		"text: |\n  a\n  b\n":     {Text: "a\nb\n"},
		"words: [010, 1.10, 0x1F, 1_0, +1, True, .inf, ~, null, !!str 07, 'a''b']": {Words: strings.Fields("010 1.10 0x1F 1_0 +1 True .inf ~ null 07 a'b")},
		"names: {010: 1.0}":                  {Names: map[string]string{"010": "1.0"}},
		"port: &p 0x10\ntext: *p\non: false": {Port: 16, Text: "0x10", On: new(false)},
		"any: &l [1.10]\nwords: *l":          {Any: []any{1.1}, Words: []string{"1.10"}},
		"any:\n  a: !!str 1":                 {Any: map[string]any{"a": "1"}},
		"addr: 192.0.2.1":                    {Addr: netip.MustParseAddr("192.0.2.1")},
		"others: [&a {text: 01, port: 1}, {port: 2, <<: *a}, port: 3]": {Others: []sample{{Text: "01", Port: 1}, {Text: "01", Port: 2}, {Port: 3}}},
	} {
		got, err := decoded(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
}

func TestErrorsQuoteNoValue(t *testing.T) {
	for text, want := range map[string]string{
		"port: 1\ntext: secret\nport: 2": `[3:1] mapping key "port" already defined`,
		"text: 'secret":                  "[1:7]",
		"text: >secret\nport: 1":         "invalid header option",
		"text: *secret":                  "f.yaml:1:7: the alias",
		"text: [secret]":                 "f.yaml:1:7: text: expected a single value",
		"txet: secret":                   `f.yaml:1:1: unknown field "txet"`,
		"1: secret":                      `f.yaml:1:1: unknown field "1"`,
		"words: secret":                  "f.yaml:1:8: words: expected a list",
		"port: secret":                   "f.yaml:1:7: port: expected a number",
		"port: 65536":                    "f.yaml:1:7: port: expected a number",
		"on: secret":                     "f.yaml:1:5: on: expected true or false",
		"addr: secret":                   "f.yaml:1:7: addr: the value is not a valid",
		"any: !!bool secret":             "f.yaml:1:6: any: the value does not fit",
		"PASSWORD=secret":                "f.yaml:1:1: expected a mapping",
	} {
		_, err := decoded(text)
		require.ErrorContains(t, err, want, text)
		require.NotContains(t, err.Error(), "secret")
	}
}

func TestAValueThatLooksLikeATagIsRefused(t *testing.T) {
	for _, value := range []string{"!$.secret", "! $.secret", "!!$.secret", "!($.secret == 1)", "!secret"} {
		for _, form := range []string{"text: %s", "text: %s\n", "text: %s\nport: 1", "{text: %s}", "words: [%s, a]"} {
			text := fmt.Sprintf(form, value)
			_, err := decoded(text)
			require.ErrorContains(t, err, "for a tag; put it in quotes", text)
			require.ErrorContains(t, err, "f.yaml:1:", text)
			require.NotContains(t, err.Error(), "secret")
		}
	}
	for _, text := range []string{"text: '!a'", "text: a !b", "text: a # !b", "text: |\n  !a\n"} {
		_, err := decoded(text)
		require.NoError(t, err, text)
	}
}

func TestKeysAreLimitedInEachMapping(t *testing.T) {
	var text strings.Builder
	text.WriteString("any:\n")
	for i := range limits.YAMLKeys {
		fmt.Fprintf(&text, "  k%d:\n  - a: 1\n    b: {c: 1}\n", i)
	}
	s, err := decoded(text.String() + "others:\n" + strings.Repeat("- port: 1\n  text: a\n", limits.YAMLKeys+1))
	require.NoError(t, err)
	require.Len(t, s.Any, limits.YAMLKeys)
	_, err = decoded(text.String() + "  more: 1\n")
	require.ErrorContains(t, err, "f.yaml:15002:3: a mapping has more than the limit of 5000 keys")
}
