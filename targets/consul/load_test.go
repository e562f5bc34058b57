package consul

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

func TestOnlyWhatTheAgentLoadsIsTested(t *testing.T) {
	logs := func(n int) string {
		return fmt.Sprintf(`{"server": true, "data_dir": "/d", "raft_trailing_logs": %d}`, n)
	}
	file := func(name string, n int) string { return "\n== " + name + "\n" + logs(n) }
	service := func(name, keys string) string { return "\n  " + name + ": {image: hashicorp/consul, " + keys + "}" }
	mounting := func(name, volume string) string {
		return service(name, "command: agent -server, volumes: ['"+volume+"']")
	}
	pod := func(container, more string) string {
		return "pod.yaml\nkind: Pod\nspec:\n  containers: [{name: consul, image: consul, " + container + "}]\n  " + more
	}
	const (
		compose = "compose.yaml\nservices:"
		unit    = "consul.service\n[Service]\nExecStart=consul agent -server -data-dir=/d "
		local   = `environment: {CONSUL_LOCAL_CONFIG: '{"raft_trailing_logs": 5}'}, `
		unset   = "\nconfigs: {c: {content: '${UNSET}'}}"
		mount   = "args: [agent, -server], volumeMounts: [{name: v, mountPath: /consul/config}]"
	)
	const data = "args: [agent, -server], volumeMounts: [{name: v, mountPath: /consul}]"
	const certificates = "{secret: {name: tls, items: [{key: k, path: ca.pem}]}}"
	projected := func(sources string) string {
		return pod(mount, "volumes: [{name: v, projected: {sources: ["+sources+"]}}]")
	}
	writer := func(source string) string { return "\n  w: {image: busybox, volumes: ['" + source + ":/out']}" }
	members := compose + mounting("a", "./a:/consul/config") + mounting("b", "./b:/consul/config")
	// files has a name and a text for each, and one whose name begins with + is not given. said is a pattern.
	for name, c := range map[string]struct{ files, tested, printed string }{
		"order of names":  {unit + "-config-dir=/c" + file("b.hcl", 2) + file("a.hcl", 1), "2", "^$"},
		"order of flags":  {unit + "-config-file=/c/b.hcl -config-file=/c/a.hcl" + file("a.hcl", 1) + file("b.hcl", 2), "1", "^$"},
		"no flag":         {unit + file("a.hcl", 1), "", "a.hcl is not tested"},
		"other extension": {unit + "-config-dir=/c" + file("c/a.hcl", 1) + file("c/b.bak", 2), "1", "b.bak is not tested"},
		"any extension":   {unit + "-config-dir=/c -config-format=json" + file("c/a.hcl", 1) + file("c/b.bak", 2), "2", "^$"},
		"a missing file":  {unit + "-config-file=/a.hcl -config-file=/b.hcl" + file("a.hcl", 1), "1", "in /b.hcl are not"},
		"a sibling":       {unit + "-config-dir=/c" + file("c/a.hcl", 1) + file("+c/b.hcl", 2), "1", "in c/b.hcl are not"},
		"a renamed copy":  {unit + "-config-file=/a.hcl" + file("copy.hcl", 1), "1", "as if it came from /a.hcl"},
		"members":         {members + file("a/s.json", 1) + file("b/s.json", 2), "1", "in raft-trailing-logs.*b/s.json is not"},
		"a later member":  {members + file("+a/s.json", 1) + file("b/s.json", 2), "2", "service b is tested, and not service a"},
		"unmounted":       {compose + mounting("a", "./a.json:/consul/config/s.json") + file("a.json", 1) + file("z.json", 2), "1", "z.json is not"},
		"no mounts":       {compose + service("a", "command: agent -server") + file("z.json", 2), "", "z.json is not"},
		"a named volume":  {compose + mounting("a", "conf:/consul/config"), "", "the volume conf at /consul/config"},
		"before local":    {compose + service("a", local+"command: agent, volumes: ['./x.json:/consul/config/a.json']") + file("x.json", 1), "5", "^$"},
		"after local":     {compose + service("a", local+"command: agent, volumes: ['./a.json:/consul/config/x.json']") + file("a.json", 1), "1", "^$"},
		"no entry point":  {compose + service("a", local+"entrypoint: '', command: consul agent -server -config-dir=/consul/config"), "", "LOCAL_CONFIG is not"},
		"no directory":    {compose + service("a", local+"command: consul agent -server"), "", "LOCAL_CONFIG is not"},
		"own directory":   {compose + service("a", local+"command: consul agent -server -config-dir=/consul/config"), "5", "^$"},
		"default command": {compose + service("a", local), "refused", "agent -dev"},
		"Bitnami":         {compose + " {a: {image: bitnami/consul, environment: [CONSUL_RAFT_MULTIPLIER=1]}}", "refused", "Warning: .*CONSUL_RAFT_MULTIPLIER"},
		"a Secret":        {pod(mount, "volumes: [{name: v, secret: {secretName: s}}]"), "", "the Secret s at /consul/config"},
		"its file":        {pod(mount, "volumes: [{name: v, secret: {secretName: s}}]") + file("a.json", 1), "1", "as if it came from the Secret s"},
		"an empty volume": {pod(mount, "volumes: [{name: v, emptyDir: {}}]"), "", "^$"},
		"an init container": {
			pod(mount, "volumes: [{name: v, emptyDir: {}}]\n  initContainers: [{name: i, volumeMounts: [{name: v}]}]"), "", "init container i",
		},
		"a hidden file": {
			compose + service("a", "command: agent -server, volumes: ['./c:/consul/config', './x.json:/consul/config/s.json']") + file("c/s.json", 1),
			"", "c/s.json is not tested",
		},
		"a working directory": {
			compose + service("a", "working_dir: /w, command: consul agent -config-dir=., volumes: ['./c:/w']") + file("c/a.json", 1), "1", "^$",
		},
		"a variable as target": {
			compose + service("a", "command: agent -server, volumes: [{type: bind, source: ./c, target: '${D:-/consul/config}'}]") + file("c/a.json", 1),
			"1", "^$",
		},
		"a mounted entry point": {
			compose + service("a", local+"entrypoint: /s/entrypoint.sh, command: agent -server, volumes: ['./s:/s']"),
			"", "entrypoint.sh is not read.*LOCAL_CONFIG is not",
		},
		"an unknown wrapper": {"consul.service\n[Service]\nExecStart=/w.sh consul agent -server -data-dir=/d", "", "w.sh is not read"},
		"another directory":  {compose + mounting("a", "./a/c:/consul/config") + file("+a/c/s.json", 1) + file("b/c/s.json", 2), "2", "as if it came from a/c"},
		"an own image":       {compose + " {a: {image: example.com/infra/consul, command: agent}}" + file("a.json", 1), "1", "as if it came from /consul/config"},
		"a client first": {
			compose + service("a", "command: agent") + service("b", "command: agent, volumes: ['./b:/consul/config']"), "refused", "would read b;",
		},
		"a config of another service": {
			compose + service("a", local+"command: agent -server") + service("b", "command: members, configs: [c]") + unset, "5", "^$",
		},
		"a config that is not loaded": {compose + service("a", local+"command: agent -server, configs: [c]") + unset, "5", "^$"},
		"a config that is loaded": {
			compose + service("a", "command: agent, configs: [{source: c, target: /consul/config/c.json}]") + unset,
			"refused", "config c .which needs the variable UNSET",
		},
		"an empty directory":  {compose + mounting("a", "./c:/consul/config") + file("+c/.keep", 1), "", "^$"},
		"a full directory":    {compose + mounting("a", "./c:/consul/config") + file("+c/a.hcl", 1), "", "in c are not"},
		"an absent directory": {compose + mounting("a", "./c:/consul/config"), "", "in c are not"},
		"a filled directory":  {compose + mounting("a", "./c:/consul/config") + writer("./c") + file("+c/.keep", 1), "", "in c are not"},
		"a data volume":       {compose + mounting("a", "d:/consul") + "\nvolumes: {d: }", "", "^$"},
		"an external volume":  {compose + mounting("a", "d:/consul") + "\nvolumes: {d: {external: true}}", "", "volume d at"},
		"a filled volume":     {compose + mounting("a", "d:/consul") + writer("d") + "\nvolumes: {d: }", "", "volume d at"},
		"a claim template":    {pod(data, ""), "", "^$"},
		"an existing claim":   {pod(data, "volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]"), "", "volume v at"},
		"certificates":        {projected(certificates), "", "^$"},
		"a listed file":       {projected("{secret: {name: s, items: [{key: k, path: a.json}]}}"), "", "Secret s at /consul/config/a.json"},
		"an unlisted Secret":  {projected("{secret: {name: s}}, " + certificates), "", "Secret s at /consul/config are"},
		"two members' files":  {"a.hcl\nnode_name = \"a\"\n== b.hcl\nnode_name = \"b\"", "", "b.hcl has another node_name"},
		"bootstrap of one":    {"a.hcl\nbootstrap = true\nbootstrap_expect = 1", "", "^$"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			var o deploy.Options
			for part := range strings.SplitSeq(c.files, "\n== ") {
				name, text, _ := strings.Cut(part, "\n")
				name, hidden := strings.CutPrefix(name, "+")
				require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
				require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
				if !hidden {
					o.Files = append(o.Files, name)
				}
			}
			target := &Target{version: DefaultVersion}
			err := target.deploy(o)
			if c.tested == "refused" {
				require.Error(t, err)
				require.Regexp(t, c.printed, err.Error())
				return
			}
			require.NoError(t, err)
			require.Equal(t, c.tested, target.given.Text("raft_trailing_logs"))
			require.Regexp(t, c.printed, strings.Join(target.user.warnings, "|"))
		})
	}
}
