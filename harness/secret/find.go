package secret

import (
	"slices"
	"strings"
)

// A span is a part of a text.
type span struct{ from, to int }

// find returns the places of the secrets in a text, in order. They may overlap.
func find(text string) (all []span) {
	for _, groups := range assignment.FindAllStringSubmatchIndex(text, -1) {
		name, value := firstGroup(groups[2:6]), firstGroup(groups[6:])
		value.from += len(authScheme.FindString(text[value.from:value.to]))

		// A plain "key" is one of the store, unless it is in the query of a URL.
		inQuery := strings.HasSuffix(text[:name.from], "?") || strings.HasSuffix(text[:name.from], "&")
		isOfStore := strings.EqualFold(text[name.from:name.to], "key") && !inQuery
		isHost := strings.HasSuffix(text[:name.from], "://") // and its port
		if !isOfStore && !isHost && IsNamed(text[name.from:name.to], text[value.from:value.to]) {
			all = append(all, value)
		}
	}
	for _, groups := range userInfo.FindAllStringSubmatchIndex(text, -1) {
		if isImage := strings.HasPrefix(text[groups[1]:], "sha256:"); !isImage { // as in etcd:v3.6.16@sha256:4f2a
			all = append(all, firstGroup(groups[2:]))
		}
	}

	slices.SortFunc(all, func(a, b span) int { return a.from - b.from })
	return slices.DeleteFunc(all, func(s span) bool { return alreadyMasked.MatchString(text[s.from:s.to]) })
}

// firstGroup returns the first of some groups of a regular expression that has matched. One must have.
func firstGroup(groups []int) span {
	i := slices.IndexFunc(groups, func(at int) bool { return at >= 0 })
	return span{groups[i], groups[i+1]}
}
