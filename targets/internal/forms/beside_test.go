package forms

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAMaskedDropInIsEmpty(t *testing.T) {
	link := filepath.Join(t.TempDir(), "1.conf")
	require.NoError(t, os.Symlink(os.DevNull, link))
	text, err := readNamedFile(link)
	require.NoError(t, err)
	require.Empty(t, text)
}

func TestOverrideFiles(t *testing.T) {
	const base = "\n== compose.yaml\n" + services + "environment: {A: 1}"
	setting := func(name, pair string) string {
		return "\n== " + name + "\nservices: {etcd: {environment: [" + pair + "]}}"
	}
	examples := map[string]example{
		"given too":    {text: base + setting("compose.override.yml", "A=2"), env: "A=2"},
		"given alone":  {text: setting("+compose.yml", "A=1") + setting("compose.override.yml", "B=2"), env: "B=2", warning: "compose.yml is not read"},
		"another base": {text: setting("prod.yaml", "A=1") + setting("+compose.override.yml", "A=2"), env: "A=1"},
		"another choice": {
			text: base + setting("prod.yaml", "A=3") + setting("+compose.override.yml", "A=2"),
			env:  "A=3", warning: "compose.override.yml is not read",
		},
		"reversed": {text: setting("compose.override.yml", "A=2") + base, env: "A=1", warning: "compose.yaml overrides"},
		"COMPOSE_FILE with one name twice": {
			text: base + "\n== +.env\nCOMPOSE_FILE=compose.yaml:b/compose.yaml", env: "A=1", warning: "b/compose.yaml is not read",
		},
		"without services": {text: base + "\n== +compose.override.yml\nvolumes: {a: {}}", env: "A=1", warning: "was read"},
		"broken":           {text: base + "\n== +compose.override.yml\nservices: [", problem: "compose.override.yml"},
		"COMPOSE_FILE": {
			text: base + "\n== +.env\nCOMPOSE_FILE=compose.yaml:b.yaml:c.yaml" + setting("+b.yaml", "A=3") + setting("+compose.override.yml", "A=2"),
			env:  "A=1", warning: "b.yaml is not read.*c.yaml is not read",
		},
	}
	for _, name := range overrideNames {
		examples[name] = example{text: base + setting("+"+name, "A=2"), env: "A=2", warning: "^" + name + " was read"}
	}
	checkExamples(t, examples)
}

func TestDropIns(t *testing.T) {
	unit := func(name string) string { return "\n== " + name + "\n" + start + "etcd" }
	dropIn := func(name, pair string) string { return "\n== " + name + "\n[Service]\nEnvironment=" + pair }
	checkExamples(t, map[string]example{
		"by name": {
			text: unit("etcd.service") + dropIn("+etcd.service.d/2.conf", "A=2") + dropIn("+service.d/1.conf", "A=1 B=1") +
				dropIn("+etcd.service.d/3.conf.old", "A=3") + dropIn("+other.service.d/4.conf", "A=4"),
			env: "A=2|B=1", warning: "2.conf was read.*1.conf was read",
		},
		"templates and prefixes": {
			text: unit("etcd-a@1.service") + dropIn("+etcd-a@.service.d/1.conf", "A=1") + dropIn("+etcd-.service.d/1.conf", "C=1") +
				dropIn("+etcd-.service.d/2.conf", "B=1"),
			env: "A=1|B=1", warning: "was read",
		},
		"a packaged unit": {
			text: unit("usr/lib/systemd/system/etcd.service") + dropIn("+etc/systemd/system/etcd.service.d/1.conf", "A=1"),
			env:  "A=1", warning: "was read",
		},
		"packaged drop-ins": {
			text: unit("etc/systemd/system/etcd.service") + dropIn("+run/systemd/system/etcd.service.d/1.conf", "A=1") +
				dropIn("+usr/lib/systemd/system/etcd.service.d/1.conf", "A=2") + dropIn("+lib/systemd/system/etcd.service.d/2.conf", "B=1"),
			env: "A=1|B=1", warning: "was read",
		},
		"a replaced unit": {
			text: unit("lib/systemd/system/etcd.service") + unit("+etc/systemd/system/etcd.service"), warning: "systemd prefers it",
		},
		"ExecStartPre": {
			text: unit("etcd.service") + " --config-file=/a\nExecStartPre=/bin/render /a", args: "--config-file=/a", warning: "ExecStartPre",
		},
		"a usual ExecStartPre":       {text: unit("etcd.service") + " --config-file=/a\nExecStartPre=-/bin/mkdir /d", args: "--config-file=/a"},
		"ExecStartPre without files": {text: unit("etcd.service") + "\nExecStartPre=/bin/render /a"},
		"an instance":                {text: unit("etcd@.service") + dropIn("+etcd@1.service.d/1.conf", "A=1"), warning: "1.conf is not read"},
		"given too":                  {text: unit("etcd.service") + dropIn("etcd.service.d/1.conf", "A=1"), env: "A=1"},
		"without a unit":             {text: unit("+etcd.service") + dropIn("etcd.service.d/1.conf", "A=1"), env: "A=1", warning: "etcd.service is not read"},
	})
}
