package forms

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// This file reads Kubernetes manifests.

// A pod is the specification of a workload's Pods, with the ConfigMaps and Secrets that it can refer to.
type pod struct {
	spec      *yamlfile.Node
	namespace string
	// stores has those by kind and name.
	stores map[[2]string][]*yamlfile.Node
}

// resources returns documents with each list replaced by its items.
func resources(documents []*yamlfile.Node) (all []*yamlfile.Node) {
	for _, d := range documents {
		if items := d.Get("items"); strings.HasSuffix(d.TextAt("kind"), "List") && items != nil {
			all = append(all, resources(items.List)...)
		} else {
			all = append(all, d)
		}
	}
	return all
}

func describe(resource *yamlfile.Node) string {
	return strings.TrimSpace(printable(resource.TextAt("kind")) + " " + printable(resource.TextAt("metadata", "name")))
}

func (r *reader) readManifests() *member {
	all := resources(r.manifests)
	stores := map[[2]string][]*yamlfile.Node{}
	for _, resource := range all {
		if !resource.Is(yamlfile.Mapping) || resource.Get("kind") == nil && resource.Get("apiVersion") == nil {
			return r.failure("%s: this document is no Kubernetes resource, because it has no kind", placeOf(resource))
		}
		key := [2]string{resource.TextAt("kind"), resource.TextAt("metadata", "name")}
		stores[key] = append(stores[key], resource)
	}

	var candidates []candidate
	for _, resource := range all {
		kind := resource.TextAt("kind")
		p := pod{resource.Get("spec", "template", "spec"), resource.TextAt("metadata", "namespace"), stores}
		if p.spec == nil {
			p.spec = resource.Get("spec")
		}
		// Jobs and Helm's tests use the server's image, but are no members.
		if len(all) > 1 && (kind == "Job" || resource.Get("metadata", "annotations", "helm.sh/hook") != nil) {
			continue
		}
		lister := r.newMember()
		containers := lister.list(p.spec, "containers", yamlfile.Mapping)
		if len(lister.problems) > 0 {
			return lister
		}
		for _, container := range containers {
			replicas := resource.TextAt("spec", "replicas")
			c := candidate{container: container.TextAt("name"), isPreferred: kind == "StatefulSet"}
			c.isSet = replicas != "" && replicas != "0" && replicas != "1"
			c.member = r.withEnvFiles(func(m *member, inherited []File) {
				c.explicit = m.startPod(p, container, inherited)
			})
			c.name = describe(resource)
			if len(containers) > 1 {
				c.name += " (container " + printable(c.container) + ")"
			}
			candidates = append(candidates, c)
			if !r.spend(100, c.place) {
				return c.member
			}
		}
	}
	// An operator's own Deployment may come with the resource that describes the server.
	runsServer := slices.ContainsFunc(candidates, func(c candidate) bool {
		return c.hasServerName() || r.server.hasImage(c.Image) || c.explicit && len(c.calls) > 0
	})
	if i := slices.IndexFunc(all, r.isCustomResource); i >= 0 && !runsServer {
		return r.failure("%s: sunder does not read an operator's custom resource (%s); give the StatefulSet or Pod "+
			"that the operator makes, from kubectl get -o yaml", all[i].File, printable(all[i].TextAt("kind")))
	}
	if len(candidates) == 0 {
		var names []string
		for _, resource := range all {
			names = append(names, describe(resource))
		}
		return r.failure("%s: the Kubernetes manifest has only %s; add the StatefulSet or Pod that runs %s",
			r.manifests[0].File, cmp.Or(enumerate(names), "an empty list"), r.server.Program)
	}
	return r.choose(candidates)
}

func (r *reader) isCustomResource(resource *yamlfile.Node) bool {
	group, _, _ := strings.Cut(resource.TextAt("apiVersion"), "/")
	kind := strings.ToLower(resource.TextAt("kind"))
	isCustom := strings.Contains(group, ".") && !strings.HasSuffix(group, ".k8s.io")
	return isCustom && (len(r.manifests) == 1 || strings.Contains(group+kind, r.server.Program) || kind == "helmrelease")
}

// startPod follows a container's command, and reports whether that names a program.
func (m *member) startPod(p pod, container *yamlfile.Node, inherited []File) (explicit bool) {
	m.place = placeOf(container)
	m.Image = container.TextAt("image")
	m.WorkDir = container.TextAt("workingDir")
	env := environment{}
	m.inherit(env, inherited)
	for _, source := range m.list(container, "envFrom", yamlfile.Mapping) {
		m.readEnvFrom(p, source, env)
	}
	isOpen := len(m.gaps) > 0
	for _, entry := range m.list(container, "env", yamlfile.Mapping) {
		name, value := entry.TextAt("name"), entry.Get("value")
		switch {
		case name == "", value.Is(yamlfile.List), value.Is(yamlfile.Mapping):
			m.problem("%s: env: expected a name, and a text as its value", placeOf(entry))
		case entry.TextAt("value") == "" && !entry.Get("valueFrom").Is(yamlfile.Null):
			m.readValueFrom(p, name, entry.Get("valueFrom"), env)
		default:
			text := Value{Text: entry.TextAt("value"), Place: placeOf(entry)}
			m.set(env, name, variable{Value: m.expandKubernetes(text, env, isOpen)})
		}
	}
	m.mountVolumes(p, container)

	words := func(key string) (words []Value) {
		for _, word := range m.list(container, key, yamlfile.Scalar) {
			words = append(words, m.expandKubernetes(valueOf(word), env, isOpen))
		}
		return words
	}
	return m.startContainer(words("command"), words("args"), env, true)
}

var (
	kubernetesReference = regexp.MustCompile(`\$(\$|\([\w.-]+\))`)
	// serviceVariable matches those that the kubelet sets for each Service.
	serviceVariable = regexp.MustCompile(`_SERVICE_(HOST|PORT)`)
)

// expandKubernetes replaces $(NAME) and $$. A reference to a variable that is not set stays as it is, unless the
// environment is open, which means that the files lack a part of it.
func (m *member) expandKubernetes(v Value, env environment, isOpen bool) Value {
	if !m.spend(len(v.Text), v.Place) {
		return Value{}
	}
	return replace(v, kubernetesReference, func(match string) Value {
		if match == "$$" {
			return Value{Text: "$"}
		}
		name := strings.Trim(match, "$()")
		value, ok := m.lookup(env, name, v.Place)
		if ok || serviceVariable.MatchString(name) || isOpen && name == strings.ToUpper(name) {
			return value
		}
		return Value{Text: match}
	})
}

// data returns the entries of a ConfigMap or a Secret, if the files have it.
func (m *member) data(p pod, kind, name string) (_ map[string]Value, ok bool) {
	stores := p.stores[[2]string{kind, name}]
	m.spend(len(stores), m.place)
	for _, store := range slices.Backward(stores) { // a later one is applied over an earlier one
		namespace := store.TextAt("metadata", "namespace")
		if namespace != "" && p.namespace != "" && namespace != p.namespace {
			continue
		}
		data := map[string]Value{}
		for _, section := range []string{"binaryData", "data", "stringData"} {
			entries := store.Get(section)
			if entries.Is(yamlfile.Null) {
				continue
			}
			if !entries.Is(yamlfile.Mapping) {
				m.problem("%s: %s: expected a mapping", placeOf(entries), section)
			}
			for _, key := range slices.Sorted(maps.Keys(entries.Map)) {
				data[key] = m.entry(entries.Map[key], section == "binaryData" || section == "data" && kind == "Secret")
			}
		}
		return data, true
	}
	return nil, false
}

func (m *member) entry(n *yamlfile.Node, isEncoded bool) Value {
	value := valueOf(n)
	if !m.spend(1+len(n.Text)/16, value.Place) {
		return Value{}
	}
	if n.Is(yamlfile.List) || n.Is(yamlfile.Mapping) {
		m.problem("%s: expected a text; begin the content of a file with |", value.Place)
	}
	if !isEncoded {
		return value
	}
	decoded, err := base64.StdEncoding.DecodeString(n.Text)
	if err != nil {
		m.problem("%s: expected base64", value.Place)
	}
	return value.with(string(decoded))
}

func fromElsewhere(source, place string) variable {
	return variable{Value: unknown(source, place), external: true}
}

func (m *member) readEnvFrom(p pod, source *yamlfile.Node, env environment) {
	kind, reference := "ConfigMap", source.Get("configMapRef")
	if reference == nil {
		kind, reference = "Secret", source.Get("secretRef")
	}
	if reference == nil {
		m.problem("%s: envFrom: expected configMapRef or secretRef", placeOf(source))
		return
	}
	name := reference.TextAt("name")
	what := "the " + kind + " " + printable(name)
	vars := environment{}
	data, found := m.data(p, kind, name)
	for key, value := range data {
		vars[key] = variable{Value: value}
		if kind == "Secret" {
			vars[key] = fromElsewhere(what, value.Place)
		}
	}
	if !found && !m.readEnvFileAt(name+".env", func(file File) { m.readLooseEnvFile(vars, file) }) {
		m.lack("%s: envFrom names %s, which is not in the files; add it, or its variables as an environment file, "+
			"with --server-config", placeOf(source), what)
	}
	for _, key := range slices.Sorted(maps.Keys(vars)) {
		m.set(env, source.TextAt("prefix")+key, vars[key])
	}
}

func (m *member) readValueFrom(p pod, name string, source *yamlfile.Node, env environment) {
	place := placeOf(source)
	if secret := source.Get("secretKeyRef"); secret != nil {
		m.set(env, name, fromElsewhere("the Secret "+printable(secret.TextAt("name")), place))
		return
	}
	reference := source.Get("configMapKeyRef")
	if reference == nil {
		m.set(env, name, fromElsewhere("a field of the Pod", place))
		return
	}
	what := "the ConfigMap " + printable(reference.TextAt("name"))
	data, found := m.data(p, "ConfigMap", reference.TextAt("name"))
	switch value, hasKey := data[reference.TextAt("key")]; {
	case !found:
		m.set(env, name, fromElsewhere(what, place))
	case hasKey:
		m.set(env, name, variable{Value: value})
	case reference.TextAt("optional") == "true":
		m.omit(name, what+" does not have its key")
	default:
		m.problem("%s: %s: %s does not have its key, so the Pod does not start", place, printable(name), what)
	}
}

func (m *member) mountVolumes(p pod, container *yamlfile.Node) {
	volumes := map[string]*yamlfile.Node{}
	for _, volume := range m.list(p.spec, "volumes", yamlfile.Mapping) {
		volumes[volume.TextAt("name")] = volume
	}
	for _, mount := range m.list(container, "volumeMounts", yamlfile.Mapping) {
		volume := volumes[mount.TextAt("name")]
		name, target := printable(mount.TextAt("name")), mount.TextAt("mountPath")
		isProjected := hasAny(volume, []string{"configMap", "secret", "projected", "downwardAPI"})
		switch source, writer := volume.Get("hostPath", "path"), m.writerOf(p, container, mount.TextAt("name")); {
		case isProjected: // no container can write to it
		case writer != "":
			m.mountUnread("the volume "+name+" (written by the "+writer+")", placeOf(mount), target)
		case source != nil:
			m.mountHostPath(Value{Text: path.Join(source.Text, mount.TextAt("subPath")), Place: placeOf(source)}, target)
		case volume.Get("emptyDir") == nil:
			m.mountUnread("the volume "+name, placeOf(mount), target)
			m.private["the volume "+name] = volume == nil // it comes from a claim template
		}
		files := map[string]File{}
		projected := m.list(volume.Get("projected"), "sources", yamlfile.Mapping)
		for _, source := range append([]*yamlfile.Node{volume}, projected...) {
			m.project(p, "ConfigMap", source.Get("configMap"), mount, files)
			m.project(p, "Secret", source.Get("secret"), mount, files)
		}
		if len(files) > 0 && mount.Get("subPathExpr") != nil {
			m.lack("%s: subPathExpr chooses a file for each Pod, so none is read", placeOf(mount))
			continue
		}
		subPath := path.Join("/", mount.TextAt("subPath"))
		for name, file := range files {
			if rest, ok := strings.CutPrefix(path.Join("/", name)+"/", strings.TrimSuffix(subPath, "/")+"/"); ok {
				m.Mounted[path.Join("/", target, rest)] = file
			}
		}
	}
}

// writerOf names another container of the Pod that can write to a volume, or returns "".
func (m *member) writerOf(p pod, server *yamlfile.Node, volume string) string {
	for _, kind := range [][2]string{{"initContainers", "init container"}, {"containers", "sidecar"}} {
		for _, other := range m.list(p.spec, kind[0], yamlfile.Mapping) {
			for _, mount := range m.list(other, "volumeMounts", yamlfile.Mapping) {
				if other != server && mount.TextAt("name") == volume && mount.TextAt("readOnly") != "true" {
					return kind[1] + " " + printable(other.TextAt("name"))
				}
			}
		}
	}
	return ""
}

// project adds the files that a volume takes from a ConfigMap or a Secret.
func (m *member) project(p pod, kind string, source, mount *yamlfile.Node, files map[string]File) {
	if source == nil {
		return
	}
	name := cmp.Or(source.TextAt("name"), source.TextAt("secretName"))
	isOptional := source.TextAt("optional") == "true"
	data, found := m.data(p, kind, name)
	items := m.list(source, "items", yamlfile.Mapping)
	if !found {
		if len(items) == 0 || hasAny(mount, []string{"subPath", "subPathExpr"}) {
			items = []*yamlfile.Node{nil} // the whole mount
		}
		for _, item := range items {
			target := path.Join(mount.TextAt("mountPath"), item.TextAt("path"))
			m.mountUnread("the "+kind+" "+printable(name), placeOf(source), target)
		}
		if kind == "ConfigMap" && !isOptional { // Secrets mostly have certificates, which are replaced
			m.lack("%s: the mounted ConfigMap %s is not in the files; add it with --server-config if it has settings",
				placeOf(source), printable(name))
		}
		return
	}
	add := func(key, path string) {
		files[path] = File{fmt.Sprintf("%s (%s)", data[key].Place, printable(key)), data[key].Text}
	}
	for _, item := range items {
		if _, ok := data[item.TextAt("key")]; ok {
			add(item.TextAt("key"), item.TextAt("path"))
		} else if !isOptional {
			m.problem("%s: the %s %s does not have this key, so the Pod does not start", placeOf(item), kind, printable(name))
		}
	}
	if len(items) == 0 {
		for key := range data {
			add(key, key)
		}
	}
}
