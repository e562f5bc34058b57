package forms

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// This file tells the form of a file from its content.

type form int

const (
	ownForm form = iota
	unitForm
	environmentForm
	scriptForm
	// argumentsForm has only the flags of a command, as in MicroK8s.
	argumentsForm
	manifestForm
	composeForm
	// refusedForm is one that sunder does not read, or a file that it cannot parse.
	refusedForm
)

type recognition struct {
	form      form
	documents []*yamlfile.Node
	err       error
}

var (
	// commentLine matches comments, which systemd also skips between continued lines.
	commentLine = regexp.MustCompile(`(?m)^[ \t]*[#;].*\n?`)
	unitSection = regexp.MustCompile(`(?m)^\s*\[(Unit|Service)\]\s*$`)
	// orchestratorKey matches what remains of a manifest or a Compose file that cannot be parsed.
	orchestratorKey = regexp.MustCompile(`(?m)^(apiVersion|kind|services):|^\s{0,4}"apiVersion"\s*:`)
	// startsWithAssignment skips headings. Its groups are export, the name and the blanks before the equals sign.
	startsWithAssignment = regexp.MustCompile(`^(?:\s*\[[^\n\]]*\][ \t]*\n)*\s*(export\s+)?(\w+)([ \t]*)=`)
	startsWithFlag       = regexp.MustCompile(`^\s*--?[a-z]`)
	opensBlock           = regexp.MustCompile(`(?m)^[\w "=]+\{\s*$`)

	helmAction = regexp.MustCompile(`\{\{([^{}\n]*\.(Values|Release|Chart)\b|` +
		`-?\s*(include|template|define) "[^"]*" +[.$(])`)
	jinjaBlock = regexp.MustCompile(`\{%[-+]?\s*(if|for|set|include|macro)\b`)
	// jinjaValue does not match the templates of addresses, whose functions begin with capitals.
	jinjaValue = regexp.MustCompile(`\{\{-?\s*([a-z]\w*[_.][\w.]+\s*(\}\}|[|\[(])|[a-z]\w*\s*[|\[(]|` +
		`([a-z]{1,2}|[a-z]{4,})\s+\}\})`)
	dockerfile = regexp.MustCompile(`^\s*(ARG .*\s+)*FROM\s+[^\s=]`)
	quadlet    = regexp.MustCompile(`(?m)^\s*\[(Container|Kube)\]\s*$`)
	nomadJob   = regexp.MustCompile(`(?m)^job\s+"[^"\n]*"\s*\{`)
	terraform  = regexp.MustCompile(`(?m)^((resource|data)\s+"\w+"\s+"[\w-]+"|` +
		`(module|provider|variable)\s+"[\w-]+"|terraform)\s*\{`)
)

func unsupported(file File, what, advice string) recognition {
	return recognition{form: refusedForm, err: fmt.Errorf("%s: sunder does not read %s; %s", file.Name, what, advice)}
}

const (
	renderChart  = "give the output of helm template"
	giveMerged   = "give the output of docker compose config"
	giveWorkload = "give only the server's workload, with its ConfigMaps and Secrets"
	giveResult   = "give the files that it puts on a server"
)

func recognize(file File, server Server) recognition {
	text := commentLine.ReplaceAllString(file.Text, "")
	hasShebang := strings.HasPrefix(file.Text, "#!")
	documents, err := yamlfile.ParseAll(file.Name, []byte(file.Text))
	isManifest := slices.ContainsFunc(documents, func(d *yamlfile.Node) bool {
		return d.Get("apiVersion") != nil || d.Get("kind") != nil
	})
	// A manifest may carry the templates of other programs, such as dashboards.
	hasJinja := !isManifest && (jinjaBlock.MatchString(text) || jinjaValue.MatchString(text))
	switch {
	case helmAction.MatchString(text):
		return unsupported(file, "an unrendered Helm template", renderChart)
	case len(documents) > 0 && isPlaybook(documents[0]):
		return unsupported(file, "an Ansible playbook", giveResult)
	case hasJinja, filepath.Ext(file.Name) == ".j2" && strings.Contains(text, "{{"):
		return unsupported(file, "an Ansible or Jinja template", "give the rendered file")
	case isManifest:
		return recognizeManifest(file, documents)
	case len(documents) > 0 && isCompose(documents[0]):
		return recognition{form: composeForm, documents: documents}
	case err != nil && !hasShebang && orchestratorKey.MatchString(text):
		return recognition{form: refusedForm, err: err}
	case len(documents) > 0 && documents[0].Is(yamlfile.Mapping) && !hasShebang && !startsWithAssignment.MatchString(text):
		if found := recognizeMapping(file, documents[0], server); found.form != ownForm {
			return found
		}
		if !unitSection.MatchString(text) {
			return recognition{}
		}
	}

	isScript := hasShebang || filepath.Ext(file.Name) == ".sh"
	switch {
	case dockerfile.MatchString(text):
		return unsupported(file, "a Dockerfile", "give the manifest, Compose file or unit that runs the image")
	case nomadJob.MatchString(text):
		return unsupported(file, "a Nomad job", giveResult)
	case terraform.MatchString(text):
		return unsupported(file, "Terraform", giveResult)
	case quadlet.MatchString(text) && !hasShebang:
		return unsupported(file, "a Quadlet file", "give the unit that Podman makes of it, from systemctl cat")
	case startsWithFlag.MatchString(text):
		return recognition{form: argumentsForm}
	case unitSection.MatchString(text) && !hasShebang:
		return recognition{form: unitForm}
	case callsProgram(text, server), isScript && !onlyAssignments(file.Text):
		return recognition{form: scriptForm}
	case isEnvironment(text, server):
		return recognition{form: environmentForm}
	}
	return recognition{}
}

// callsProgram reports whether a line of a text begins like a command that starts the server.
func callsProgram(text string, server Server) bool {
	call := `(?m)^[ \t]*((\w+=[^\s"']*|exec|sudo|nohup|env)[ \t]+)*([\w./${}-]*/)?` +
		`((docker|podman)[ \t]+run\b|` + regexp.QuoteMeta(server.Program) + `([ \t]+\w+)?[ \t]+(-|\\\n|"?\$))`
	return regexp.MustCompile(call).MatchString(text)
}

// isEnvironment tells an environment file from HCL, whose keys are in lower case or have blanks after them.
func isEnvironment(text string, server Server) bool {
	first := startsWithAssignment.FindStringSubmatch(text)
	switch {
	case first == nil:
		return false
	case first[1] != "":
		return true
	case opensBlock.MatchString(text):
		return false
	}
	prefix := regexp.QuoteMeta(server.Prefix)
	ofServer := regexp.MustCompile(`(?m)^[ \t]*(export\s+)?(` + prefix + `\w+|DAEMON_ARGS)[ \t]*=`)
	return first[2] == strings.ToUpper(first[2]) && first[3] == "" || ofServer.MatchString(text)
}

func recognizeManifest(file File, documents []*yamlfile.Node) recognition {
	switch first := documents[0]; {
	case first.TextAt("kind") == "Kustomization", strings.HasPrefix(first.TextAt("apiVersion"), "kustomize."):
		return unsupported(file, "a Kustomization", "give the output of kubectl kustomize")
	case first.Get("kind") == nil && first.Get("name") != nil && first.Get("version") != nil:
		return unsupported(file, "the Chart.yaml of a Helm chart", renderChart)
	case first.Get("apiVersion") == nil && first.Get("spec") == nil && hasAny(first, helmKeys):
		return unsupported(file, "Helm values", renderChart)
	}
	return recognition{form: manifestForm, documents: documents}
}

// These keys are usual in their forms, and are in no server's own file.
var (
	helmKeys = strings.Fields(`replicaCount replicas image global persistence fullnameOverride nameOverride affinity
		podAnnotations nodeSelector tolerations extraEnvVars resources connectInject auth statefulset pdb`)
	kustomizeKeys = strings.Fields(`bases patches patchesStrategicMerge configMapGenerator helmCharts namePrefix`)
)

func hasAny(n *yamlfile.Node, keys []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return n.Get(key) != nil })
}

// recognizeMapping names the forms in YAML or JSON that sunder does not read.
func recognizeMapping(file File, top *yamlfile.Node, server Server) recognition {
	allOfRole, hasService := true, false
	for key, value := range top.Map {
		allOfRole = allOfRole && strings.HasPrefix(key, server.Program+"_")
		hasService = hasService || value.Get("image").Is(yamlfile.Scalar) && hasAny(value, []string{"command", "environment"})
	}
	switch {
	case top.Get("resources").Is(yamlfile.List), hasAny(top, kustomizeKeys):
		return unsupported(file, "a Kustomization", "give the output of kubectl kustomize")
	case top.Get("Job") != nil, top.Get("TaskGroups") != nil:
		return unsupported(file, "a Nomad job", giveResult)
	case hasService:
		return unsupported(file, "version 1 of Compose's format", "put the services under the key services")
	case hasAny(top, helmKeys), top.Get("server").Is(yamlfile.Mapping), top.Get(server.Program).Is(yamlfile.Mapping):
		return unsupported(file, "Helm values", renderChart)
	case allOfRole && len(top.Map) > 0:
		return unsupported(file, "the variables of an Ansible role", giveResult)
	}
	return recognition{}
}

func isPlaybook(top *yamlfile.Node) bool {
	return len(top.List) > 0 && hasAny(top.List[0], []string{"hosts", "tasks", "roles", "name", "import_playbook"})
}

// isCompose tells a Compose file from a server's own, in which a service has a name and other plain values.
func isCompose(top *yamlfile.Node) bool {
	services := top.Get("services")
	if !services.Is(yamlfile.Mapping) {
		return top.Get("include").Is(yamlfile.List)
	}
	for _, service := range services.Map {
		if service.Is(yamlfile.Scalar) {
			return false
		}
	}
	return len(services.Map) > 0
}
