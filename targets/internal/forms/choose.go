package forms

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file chooses the container to test among those of a deployment, and compares it with the other members.

// A candidate is a container of a workload, or a service.
type candidate struct {
	*member
	// container is its own name. isSet says that it has several replicas, and so is a whole cluster.
	container string
	isSet     bool
	// isPreferred marks a StatefulSet, and a service that starts without a profile.
	isPreferred bool
	// explicit says that its command names the program. Otherwise the image's entry point is taken to be the server.
	explicit bool
}

var imageVariant = regexp.MustCompile(`-(amd64|arm64|enterprise|fips)$`)

// hasImage reports whether the name of an image is that of the server.
func (s Server) hasImage(image string) bool {
	name, _, _ := strings.Cut(image, "@")
	name, _, _ = strings.Cut(path.Base(name), ":")
	name = imageVariant.ReplaceAllString(name, "")
	return name == s.Program || strings.HasSuffix(name, "-"+s.Program)
}

func (c candidate) hasServerName() bool {
	return strings.TrimRight(c.container, "-_0123456789") == c.server.Program
}

// prefer keeps the candidates with a property, if any has it.
func prefer(all []candidate, has func(candidate) bool) []candidate {
	if !slices.ContainsFunc(all, has) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(c candidate) bool { return !has(c) })
}

func namesOf(all []candidate) string {
	var names []string
	for _, c := range all {
		names = append(names, c.name)
	}
	return enumerate(names)
}

// choose returns the member to test among some candidates, of which there is at least one.
func (r *reader) choose(all []candidate) *member {
	if len(all) == 1 {
		return all[0].requireCall()
	}
	resembles := func(c candidate) bool { return r.server.hasImage(c.Image) || c.hasServerName() }
	isServer := func(c candidate) bool { return len(c.calls) > 0 && (c.explicit || resembles(c)) }
	for _, c := range all {
		if len(c.problems) > 0 && len(c.calls) == 0 && resembles(c) { // it may be a member
			return c.member
		}
		for _, mount := range c.Unread {
			if dir := mount.Source + "/"; !isServer(c) && r.spend(len(r.private), c.place) {
				maps.DeleteFunc(r.private, func(s string, _ bool) bool { return strings.HasPrefix(s+"/", dir) })
			}
		}
	}
	if !slices.ContainsFunc(all, isServer) {
		if i := slices.IndexFunc(all, resembles); i >= 0 {
			return all[i].requireCall()
		}
		return r.failure("%s: no command, image or name shows which of these runs %s: %s; give only that one",
			all[0].place, r.server.Program, namesOf(all))
	}

	servers := prefer(all, isServer)
	isComplete := func(c candidate) bool {
		_, complete := c.settings()
		return complete
	}
	if r.server.IsMember != nil {
		isMember := func(c candidate) bool { return r.server.IsMember(c.Launch) }
		mayBeMember := func(c candidate) bool { return isMember(c) || !isComplete(c) }
		servers = prefer(prefer(servers, mayBeMember), isMember)
	}
	members := servers
	if r.server.ReadsOwn != nil {
		members = prefer(members, func(c candidate) bool { return r.server.ReadsOwn(c.Launch) })
	}
	members = prefer(prefer(members, func(c candidate) bool { return c.isPreferred }), isComplete)
	tested := members[0]
	if len(members) < len(servers) {
		others := slices.DeleteFunc(servers, func(c candidate) bool { return slices.Contains(members, c) })
		tested.warn("%s is tested, and not %s", tested.name, namesOf(others))
	}
	for _, other := range members[1:] {
		tested.problems = append(tested.problems, other.problems...)
	}
	if len(tested.problems) == 0 {
		tested.compare(members)
	}
	return tested.member
}

// compare says how the members differ from this one, which is the first.
func (c candidate) compare(members []candidate) {
	own, _ := c.settings()
	differing := map[string]bool{}
	var others []candidate
	separate := false
	for _, other := range members[1:] {
		if !c.spend(len(own), c.place) {
			return
		}
		theirs, _ := other.settings()
		names := differences(own, theirs)
		ofOtherCluster := c.isSet && other.isSet || slices.ContainsFunc(names, c.server.Identity.Has)
		names = slices.DeleteFunc(names, c.server.PerMember.Has)
		if len(names) > 0 {
			others = append(others, other)
			separate = separate || ofOtherCluster
		}
		for _, name := range names {
			differing[printable(name)] = true
		}
	}
	switch names := enumerate(slices.Sorted(maps.Keys(differing))); {
	case separate:
		c.problem("%s: the choice is ambiguous: %s are not one cluster, and differ in %s; give only the one to test",
			c.place, namesOf(members), names)
	case len(others) > 0:
		c.warn("the members' settings differ: all nodes get those of %s, which differs from %s in %s",
			c.name, namesOf(others), names)
	}
}

// keyAndValue matches a setting in YAML, JSON or HCL well enough to compare two files.
var keyAndValue = regexp.MustCompile(`(?m)(?:^|[{,])[ \t]*"?([A-Za-z][\w-]{0,80})"?[ \t]*[:=][ \t]*("[^"\n]*"|[^{\n]*)`)

// settings returns a member's flags, variables and keys, by their names as flags, and whether it has all its files.
func (m *member) settings() (settings map[string]string, complete bool) {
	if m.server.Settings != nil {
		settings, complete = m.server.Settings(m.Launch)
	} else {
		settings, complete = m.flagsAndKeys(), true
	}
	settings["image"] = m.Image
	for _, v := range m.Env {
		isRuntime := strings.HasPrefix(v.Name, "GO") && !strings.Contains(v.Name, "_")
		if v.Text != "" && (isRuntime || strings.HasPrefix(v.Name, m.server.Prefix)) {
			settings[m.settingOf(v.Name)] += v.Text + "\n"
		}
	}
	return settings, complete
}

func (m *member) flagsAndKeys() map[string]string {
	settings := flagValues(m.flagsOf(m.Args))
	for _, name := range slices.Sorted(maps.Keys(m.Mounted)) {
		text := m.Mounted[name].Text
		if strings.Contains(text, "-----BEGIN") || !m.spend(len(text), m.place) {
			continue
		}
		for _, match := range keyAndValue.FindAllStringSubmatch(text, -1) {
			key := strings.ReplaceAll(match[1], "_", "-")
			m.spend(len(settings[key])/64, m.place)
			settings[key] += strings.Trim(match[2], `", `) + "\n"
		}
	}
	return settings
}

// settingOf returns the flag that a variable stands for, or its own name.
func (m *member) settingOf(variable string) string {
	if rest, ok := strings.CutPrefix(variable, m.server.Prefix); ok {
		return strings.ReplaceAll(strings.ToLower(rest), "_", "-")
	}
	return variable
}

// A flag is one or two arguments.
type flag struct {
	name, value string
	words       []Value
}

// otherArguments names the arguments that are no flags.
const otherArguments = "other arguments"

var flagWord = regexp.MustCompile(`(?s)^--?([\w.-]{1,80})(=(.*))?$`)

// flagsOf groups arguments for a comparison. The words share the memory of args.
func (m *member) flagsOf(args []Value) (flags []flag) {
	for i := 0; i < len(args); i++ {
		match := flagWord.FindStringSubmatch(args[i].Text)
		switch {
		case match == nil:
			flags = append(flags, flag{otherArguments, args[i].Text, args[i : i+1]})
		case match[2] != "":
			flags = append(flags, flag{match[1], match[3], args[i : i+1]})
		case m.awaitsValue(args[i].Text) && i+1 < len(args) && !strings.HasPrefix(args[i+1].Text, "-"):
			flags = append(flags, flag{match[1], args[i+1].Text, args[i : i+2]})
			i++
		default:
			flags = append(flags, flag{match[1], "true", args[i : i+1]})
		}
	}
	return flags
}

func flagValues(flags []flag) map[string]string {
	lists := map[string][]string{}
	for _, f := range flags {
		lists[f.name] = append(lists[f.name], f.value)
	}
	values := map[string]string{}
	for name, list := range lists {
		values[name] = strings.Join(list, "\n") + "\n"
	}
	return values
}

// differences returns the sorted keys whose values differ.
func differences(a, b map[string]string) []string {
	all := maps.Clone(a)
	maps.Copy(all, b)
	maps.DeleteFunc(all, func(name, _ string) bool { return a[name] == b[name] })
	return slices.Sorted(maps.Keys(all))
}
