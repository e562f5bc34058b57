package forms

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

var (
	etcd = Server{
		Program:   "etcd",
		Prefix:    "ETCD_",
		PerMember: deploy.Filter{"name", "*-urls", "initial-cluster*"},
		Identity:  deploy.Filter{"initial-cluster"},
		IsSwitch:  func(flag string) bool { return flag == "pre-vote" },
	}
	consul = Server{Program: "consul", Prefix: "CONSUL_", Subcommand: "agent"}
)

// secret is a value that no message may quote.
const secret = "hush"

// An example has some files, and what reading them gives. Lists are joined by |, and ? is an unknown part.
type example struct {
	// text is a file. A line "== NAME" begins another one, which is not given if its name begins with +.
	text      string
	args, env string
	// mounted, leftOut, warning and problem are patterns. An empty one requires that there is nothing, except leftOut.
	mounted, leftOut, warning, problem string
	server                             *Server
}

func readText(t *testing.T, text string, server Server) (Launch, error) {
	t.Chdir(t.TempDir())
	var paths []string
	for i, part := range strings.Split(text, "\n== ") {
		name := "file"
		if i > 0 {
			name, part, _ = strings.Cut(part, "\n")
		}
		if i == 0 && part == "" && text != "" {
			continue
		}
		name, hidden := strings.CutPrefix(name, "+")
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, []byte(part), 0o600))
		if !hidden {
			paths = append(paths, name)
		}
	}
	launch, problems := Read(paths, server)
	return launch, errors.Join(problems...)
}

func checkExamples(t *testing.T, examples map[string]example) {
	for name, e := range examples {
		t.Run(name, func(t *testing.T) {
			t.Setenv("UNSET", "from sunder's own environment")
			if e.server == nil {
				e.server = &etcd
			}
			launch, err := readText(t, e.text, *e.server)
			require.NotContains(t, fmt.Sprint(err, launch.Warnings, launch.LeftOut), secret)
			if e.problem != "" {
				require.Error(t, err)
				require.Regexp(t, e.problem, err.Error())
				require.NotContains(t, err.Error(), "\n")
				return
			}
			require.NoError(t, err)
			require.Empty(t, launch.Own)

			show := func(v Value) string {
				require.Equal(t, strings.Contains(v.Text, Placeholder), v.Unknown != "", v)
				require.NotEmpty(t, v.Place)
				return strings.ReplaceAll(v.Text, Placeholder, "?")
			}
			var args, env, mounted []string
			for _, arg := range launch.Args {
				args = append(args, show(arg))
			}
			for _, v := range launch.Env {
				env = append(env, v.Name+"="+show(v.Value)+map[bool]string{true: " external"}[v.External])
			}
			for _, path := range slices.Sorted(maps.Keys(launch.Mounted)) {
				mounted = append(mounted, path+"="+strings.TrimSpace(launch.Mounted[path].Text))
			}
			require.Equal(t, e.args, strings.Join(args, "|"))
			require.Equal(t, e.env, strings.Join(env, "|"))
			require.Regexp(t, e.leftOut, fmt.Sprint(launch.LeftOut))
			for _, c := range [][2]string{{e.mounted, strings.Join(mounted, "|")}, {e.warning, strings.Join(launch.Warnings, "|")}} {
				require.Regexp(t, c[0], c[1])
				require.Equal(t, c[0] == "", c[1] == "", c[1])
			}
		})
	}
}

var environmentExamples = map[string]example{
	"shell's spelling": {text: "; it's mine\nN=7\nexport ETCD_A = \"${N}\" # more\nETCD_B=${UNSET:-8}", env: "ETCD_A=7|ETCD_B=8|N=7"},
	"headings":         {text: "[member]\nETCD_A=1\n[cluster]\nETCD_B=2", env: "ETCD_A=1|ETCD_B=2"},
	"unknown parts":    {text: "ETCD_A=http://${UNSET}:1\nETCD_B=$(hostname -s)", env: "ETCD_A=http://?:1|ETCD_B=?"},
	"flags":            {text: "DAEMON_ARGS=\"--a=1 \\\n --b 'x y'\"", args: "--a=1|--b|x y", env: "DAEMON_ARGS=--a=1  --b 'x y'"},
	"with a shebang":   {text: "#!/bin/sh\nexport ETCD_A=1\nETCD_B=2", env: "ETCD_A=1|ETCD_B=2"},
	"overridden":       {text: "ETCD_A=hush\nETCD_A=2", env: "ETCD_A=2", leftOut: "ETCD_A another value overrides the one at file:1"},
	"several exports":  {text: "export A=1 B=2", env: "A=1|B=2"},
	"no assignment":    {text: "ETCD_A=1\nhush", problem: "file:2: expected NAME=VALUE"},
	"doubling":         {text: "A=hush\n" + strings.Repeat("A=$A$A\n", 40), problem: "limit of 1 MiB"},
}

func TestEnvironmentFiles(t *testing.T) { checkExamples(t, environmentExamples) }

const start = "[Service]\nExecStart="

var unitExamples = map[string]example{
	"quotes and escapes": {text: start + `etcd "--a=x y" --b='\x41\s' --c=\q \` + "\n# --no \\\n --d", args: `--a=x y|--b=A |--c=\q|--d`},
	"references":         {text: start + "etcd $A ${A} --c=$A --d=$${A}\nEnvironment=\"A=--a 'b c'\"", args: "--a|b c|--a 'b c'|--c=$A|--d=${A}", env: "A=--a 'b c'"},
	"unset":              {text: start + "etcd --a=${UNSET}:1 --name $HOST --pre-vote $MORE", args: "--a=?:1|--name|?|--pre-vote", leftOut: `\$MORE`},
	"specifiers":         {text: start + "etcd --name=%H --a=5%%\nEnvironment=ETCD_B=%i", args: "--name=?|--a=5%", env: "ETCD_B=?"},
	"prefixes":           {text: start + "-@:/bin/etcd alias --a=${A}", args: "--a=${A}"},
	"drop-ins by name": {
		text: start + "etcd --a\nEnvironment=A=1\n== 2.conf\n" + start + "\nExecStart=etcd --c\n== 1.conf\n[Service]\nEnvironment=\nEnvironment=B=1 C=2\nUnsetEnvironment=B C=3",
		args: "--c", env: "C=2", leftOut: "A an empty Environment.*B the unit's UnsetEnvironment",
	},
	"environment file": {
		text: start + "etcd\nEnvironment=A=0\nEnvironmentFile=/a\n== env\nexport E=1\nA=1 # one \nhush\nB=\"x \\\"\\q\n\" 'y'\nC=$A\\\nb'c'",
		env:  "A=1 # one|B=x \"\\q\ny|C=$Ab'c'", leftOut: "E systemd skips a line that begins with export.*env:3 ",
	},
	"files in the unit's order": {text: start + "etcd\nEnvironmentFile=/a\nEnvironmentFile=/b\n== b\nA=2\n== a\nA=1", env: "A=2"},
	"a file of comments":        {text: start + "etcd\nEnvironmentFile=/a\n== env\n# A=1"},
	"lower case":                {text: start + "etcd $opts\nEnvironmentFile=/a\n== env\nopts=--a", args: "--a", env: "opts=--a"},
	"a file on this machine":    {text: start + "etcd\nEnvironmentFile=env\n== +env\nA=1", env: "A=1", warning: "read from this machine"},
	"an optional file":          {text: start + "etcd\nEnvironmentFile=-env", warning: "not on this machine"},
	"a missing file":            {text: start + "etcd\nEnvironmentFile=env", problem: "add a copy"},
	"a device":                  {text: start + "etcd\nEnvironmentFile=/dev/zero", problem: "not a regular file"},
	"env":                       {text: start + "/usr/bin/env -u A B=2 nice -n 1 etcd --a\nEnvironment=A=1", args: "--a", env: "B=2", leftOut: "A env removes"},
	"a user of the same name":   {text: start + "sudo -u etcd /bin/etcd --a", args: "--a"},
	"a shell":                   {text: start + `/bin/bash -c "A=$(nproc) etcd --name %H --b=$${B:-2} --c=${C}"` + "\nEnvironment=C=3", args: "--name|?|--b=2|--c=3", env: "A=? external|C=3"},
	"docker": {
		text: start + "docker run --rm --name etcd -e A=1 -eB=2 --env C --env-file /x -v /a:/b r/etcd:3 --a\nEnvironment=C=3 ETCD_D=4\n== env\nA=0\nE=\"5\"",
		args: "--a", env: `A=1|B=2|C=3|E="5"`, leftOut: "ETCD_D the container does not get it",
	},
	"one file for both":   {text: start + "docker run --env-file /a etcd\nEnvironmentFile=/a\n== env\nA=1", env: "A=1"},
	"an entry point":      {text: start + "podman run -it --entrypoint=/bin/etcd --env-file=a image --a", args: "--a", warning: "--env-file"},
	"a wrapper script":    {text: start + "/usr/local/bin/etcd --a\n== etcd\n#!/bin/bash\ndocker run r/x:1 /usr/local/bin/etcd --b \"$@\"", args: "--b|--a"},
	"a sourced file":      {text: start + "sh -c '. /etc/x; exec etcd'\n== env\nexport ETCD_A=1\nETCD_B=2", env: "ETCD_A=1", leftOut: "ETCD_B the script does not export"},
	"a missing script":    {text: start + "/opt/start.sh", problem: "does not run a program named etcd"},
	"an unused script":    {text: start + "etcd\n== a.sh\netcd --a", problem: "a.sh: no command"},
	"two commands":        {text: start + "etcd\nExecStart=etcd", problem: "already has a command"},
	"a lost flag":         {text: start + "etcd\n --a=hush", problem: "backslash"},
	"a pasted flag":       {text: start + "etcd --a=hush\u00a0--b", problem: "no-break space"},
	"a pasted command":    {text: start + "etcd\u00a0--a", problem: "no-break space"},
	"an unknown escape":   {text: start + "etcd\nEnvironment=Z=\\\\ \"A=x \\.y\" B=hush\nEnvironment=C=1", env: `C=1|Z=\`, warning: "unknown escape"},
	"a continued comment": {text: start + "etcd\nEnvironmentFile=/a\n== env\nA=1\n# a \\\nB=hush\n# b \\\\\nC=1", env: "A=1|C=1", warning: "env:2: .*before 254"},
	"the unit's name":     {text: "\n== etcd-events@a.service\n" + start + "etcd --a=%p --b=%N", args: "--a=etcd-events|--b=etcd-events@a"},
	"an open quote":       {text: start + "etcd 'hush", problem: "not closed"},
}

func TestUnits(t *testing.T) { checkExamples(t, unitExamples) }

const sh = "#!/bin/bash\n"

var scriptExamples = map[string]example{
	"quotes":                {text: sh + `A='x  y'; etcd $A "$A" '$A' \$A "\$\q" $'\t' "" a"$A"`, args: "x|y|x  y|$A|$A|$\\q|\t||ax  y"},
	"a commented flag":      {text: sh + "exec etcd --a \\\n # --b \\\n --c=hush", problem: "file:4: the shell would take a flag for a command"},
	"a lost backslash":      {text: sh + "etcd --a\n --c=\"$C\"", problem: "file:3: the shell would take a flag for a command"},
	"a comment ends":        {text: sh + "A=1 # one \\\ntrue # two \\\netcd --a=$A", args: "--a=1"},
	"only flags":            {text: "# mine\n--a=${DIR}/a\n#--b\n--c 'x y' # more", args: "--a=?/a|--c|x y"},
	"only an agent's flags": {text: "-server\n-ui", args: "agent|-server|-ui", server: &consul},
	"no shebang":            {text: "A=1\nexec etcd --a=$A", args: "--a=1"},
	"exports":               {text: sh + "export A=1 'B=2' C; C=3; ETCD_D=4; set -a; E=5; set +a; F=6 true; G=7 etcd", env: "A=1|B=2|C=3|E=5|G=7", leftOut: "ETCD_D the script does not export"},
	"defaults":              {text: sh + `E=; : ${N:=3}; etcd ${UNSET:-1} ${E-2} $N ${N:+--a --b} ${E:+--c} ${UNSET:---d}`, args: "1|3|--a|--b|--d"},
	"trimming":              {text: sh + `A=a.b.c; etcd --x ${A%.*} ${A%%.*} ${A#*.} ${A##*.} ${HOSTNAME##*-}`, args: "--x|a.b|a|b.c|c|?"},
	"arithmetic":            {text: sh + `G=2; etcd --a=$((G * (1 << 10))) --b=$((G++)) --c=$G`, args: "--a=2048|--b=?|--c=?"},
	"arrays":                {text: sh + `a=(--a "x y"); a+=(--b); e=(); etcd "${a[@]}" "${e[@]}" "${a[*]}"`, args: "--a|x y|--b|--a x y --b"},
	"arguments":             {text: sh + `set -- x --a; shift; f() { local A=2; exec etcd "$@" --b=$A; }; f "$@" --c`, args: "--a|--c|--b=2"},
	"locals":                {text: sh + `A=1; f() { local A=2; B=3; }; f; (A=4); A=5 | true; etcd --a=$A$B`, args: "--a=13"},
	"substitutions":         {text: sh + "etcd --name $(hostname | cut -d. -f1) --a=`id` --b 2>&1 | tee log &\nwait", args: "--name|?|--a=?|--b"},
	"conditions":            {text: sh + "A=1 B=1 C=1 D=1\nif x; then A=2; fi; x && B=2; case $x in a) C=2;; esac\nif x; then D=2; exit; fi\netcd -$A -$B -$C -$D", args: "-?|-?|-?|-1"},
	"equal paths":           {text: sh + "if x; then A=1; elif y; then A=1; else A=1; fi; x && B=2 && etcd -$A -$B", args: "-1|-2"},
	"loops":                 {text: sh + "A=1 B=1 C=1 D=1\nwhile x; do A=$B; B=2; C=2; x && break; C=1; done; read -r D\netcd -$A -$C -$D", args: "-?|-?|-?"},
	"an early return":       {text: sh + "f() { A=1; x && return; A=2; }; f; etcd -$A", args: "-?"},
	"other calls":           {text: sh + "etcd --version; V=$(etcd --a); mkdir -p /a/etcd; chown etcd /a; timeout 5 ping etcd; etcd gateway start; gosu etcd etcd --b", args: "--b"},
	"a subcommand":          {text: sh + "consul keygen >k; consul agent -server", args: "agent|-server", server: &consul},
	"join or found": {
		text: sh + "if [ -e /d ]; then exec etcd --name a --initial-cluster-state existing --a 1 --b 1; fi\nexec etcd --name b --a=1 --b 2",
		args: "--name|b|--a=1|--b|?", leftOut: "initial-cluster-state only another start",
	},
	"different starts":     {text: sh + "if x; then etcd --a=hush; else etcd; fi", problem: "several places, which differ in a;"},
	"eval":                 {text: sh + `A="--a 'x y'"; eval "etcd $A"`, args: "--a|x y"},
	"eval of the unknown":  {text: sh + `eval "$(x)"; etcd`, warning: "evaluates"},
	"source":               {text: sh + ". /etc/x; etcd", warning: "reads /etc/x"},
	"source afterwards":    {text: sh + "etcd & . /etc/x"},
	"computed exports":     {text: sh + "export $(cat x); etcd", warning: "names it computes"},
	"a here-document":      {text: sh + "N=1\ncat >/c.yml <<E\na: $N\nE\netcd", mounted: "^/c.yml=a: 1$"},
	"a written file":       {text: sh + "x >/c/a.json; etcd", warning: "writes /c/a.json"},
	"a conditional export": {text: sh + "x && export ETCD_A=1; etcd", env: "ETCD_A=? external"},
	"syntax":               {text: sh + "etcd\nif hush", problem: "syntax error in its line 3"},
	"nesting":              {text: sh + strings.Repeat("$(", 200_000), problem: "nested more than 100 deep"},
	"recursion":            {text: sh + "f() { f; }; f", problem: "nested more than 100 deep"},
	"doubling":             {text: sh + "A=hush\n" + strings.Repeat("A=$A$A\n", 40), problem: "limit of 1 MiB"},
	"doubling arguments":   {text: sh + `set -- ""` + strings.Repeat(`; set -- "$@" "$@"`, 40), problem: "limit of"},
}

func TestScripts(t *testing.T) { checkExamples(t, scriptExamples) }

func podWith(container string) string {
	return "kind: Pod\nspec:\n  containers: [{name: etcd, " + container + "}]\n"
}

func workload(kind, name string, replicas int, container string) string {
	return fmt.Sprintf("---\nkind: %s\nmetadata: {name: %s}\nspec: {replicas: %d, template: {spec: {containers: [{%s}]}}}\n",
		kind, name, replicas, container)
}

const stores = "---\nkind: ConfigMap\nmetadata: {name: c}\ndata: {A: '1', B: '2', run.sh: 'exec etcd --a=$A'}\n" +
	"---\nkind: Secret\nmetadata: {name: s}\ndata: {S: eA==}\n"

var manifestExamples = map[string]example{
	"references": {
		text: podWith(`args: ['--a=$(A)', '--b=$$(A)', '--c=$(UNSET)', '--d=${A}'], env: [{name: B, value: $(A)}, {name: A, value: 010}]`),
		args: "--a=010|--b=$(A)|--c=$(UNSET)|--d=${A}", env: "A=010|B=$(A)",
	},
	"envFrom": {
		text: podWith("envFrom: [{configMapRef: {name: c}, prefix: X}, {secretRef: {name: s}}], env: [{name: XA, value: '3'}]") + stores,
		env:  "S=? external|XA=3|XB=2|Xrun.sh=exec etcd --a=$A", leftOut: "XA another value",
	},
	"valueFrom": {
		text: podWith("env: [{name: A, valueFrom: {configMapKeyRef: {name: c, key: B}}}, {name: B, valueFrom: {fieldRef: {}}}, {name: C, value: x$(B)}]") + "\n== more\n" + stores,
		env:  "A=2|B=? external|C=x?",
	},
	"a missing key":               {text: podWith("env: [{name: A, valueFrom: {configMapKeyRef: {name: c, key: Z}}}]") + stores, problem: "does not start"},
	"unresolved envFrom":          {text: podWith("envFrom: [{configMapRef: {name: x}}], args: [--a=$(A)]"), args: "--a=?", warning: "ConfigMap x"},
	"a file stands for it":        {text: podWith("envFrom: [{configMapRef: {name: x}}], env: [{name: A, value: '1'}]") + "\n== env\nA=2\nB=3", env: "A=1|B=3"},
	"a file without envFrom":      {text: podWith("env: [{name: A, value: '1'}]") + "\n== env\nA=2\nB=3", env: "A=1|B=3"},
	"a script with arguments":     {text: podWith(`command: [sh, -c, 'exec etcd --name $(N) --b=$(id) "$@"', sh], args: [--a], env: [{name: N, valueFrom: {fieldRef: {}}}]`), args: "--name|?|--b=?|--a", env: "N=? external"},
	"flags after a script":        {text: podWith(`command: [sh, -c, 'etcd --a'], args: [--b, --c=hush]`), args: "--a", leftOut: "b it follows.*c it follows", warning: "do not reach etcd"},
	"a flag as the script's name": {text: podWith(`command: [sh, -c, 'etcd "$@"'], args: [--b, --c]`), args: "--c", leftOut: `^\[\{b it follows[^}]*\}\]$`, warning: "do not reach etcd"},
	"volumes": {
		text: podWith("command: [/bin/start], env: [{name: A, value: '7'}], volumeMounts: [{name: v, mountPath: /bin/start, subPath: run.sh}, {name: p, mountPath: /p}]") +
			"  volumes: [{name: v, configMap: {name: c}}, {name: p, projected: {sources: [{configMap: {name: c, items: [{key: B, path: d/b}]}}, {secret: {name: s}}]}}]\n" + stores,
		args: "--a=7", env: "A=7", mounted: `^/bin/start=exec.*\|/p/S=x\|/p/d/b=2$`,
	},
	"a list":               {text: `{"kind": "List", "items": [{"kind": "Service"}, {"kind": "Pod", "spec": {"containers": [{"args": ["--a"]}]}}]}`, args: "--a"},
	"named by a client":    {text: workload("Deployment", "a", 1, "command: [backup, --from, etcd]") + workload("Deployment", "b", 1, "command: [etcd, --a]"), args: "--a"},
	"by command":           {text: workload("Deployment", "a", 1, "image: etcd, command: [etcdctl, defrag]") + workload("DaemonSet", "b", 1, "command: [etcd, --a]"), args: "--a"},
	"members that agree":   {text: workload("Deployment", "a", 1, "command: [etcd, --name=a, --a=1]") + workload("Deployment", "b", 1, "command: [etcd, --name=b, --a, '1']"), args: "--name=a|--a=1"},
	"members that differ":  {text: workload("Deployment", "a", 1, "command: [etcd]") + workload("Deployment", "b", 1, "command: [etcd, --x=hush]"), warning: "those of Deployment a, which differs from Deployment b in x$"},
	"two clusters":         {text: workload("StatefulSet", "a", 3, "command: [etcd]") + workload("StatefulSet", "b", 3, "command: [etcd, --x=hush]"), problem: "ambiguous"},
	"no sign of a server":  {text: workload("Deployment", "a", 1, "image: x") + workload("Deployment", "b", 1, "image: y"), problem: "which of these runs etcd"},
	"only a ConfigMap":     {text: "apiVersion: v1\nkind: ConfigMap\ndata: {a: hush}", problem: "has only ConfigMap; add the StatefulSet"},
	"a command as text":    {text: podWith("command: etcd hush"), problem: "file:3: command: expected a list"},
	"a broken document":    {text: podWith("image: etcd") + "---\na: [", problem: `^file: \[5`},
	"a broken member":      {text: workload("Deployment", "a", 1, "command: [etcd]") + workload("Deployment", "b", 1, "image: etcd, command: [sh, -c, 'etcd (']"), problem: "syntax error"},
	"beside another owner": {text: podWith("image: etcd") + "\n== unit\n" + start + "etcd", problem: "mix"},
}

func TestAFlagOfAListKeepsItsLine(t *testing.T) {
	launch, err := readText(t, "--a\n# none\n--b\n", etcd)
	require.NoError(t, err)
	require.Equal(t, []Value{{Text: "--a", Place: "file:1"}, {Text: "--b", Place: "file:3"}}, launch.Args)
}

func TestManifests(t *testing.T) { checkExamples(t, manifestExamples) }

func TestRenderedCharts(t *testing.T) {
	chart := func(name string) string {
		text, err := os.ReadFile(filepath.Join("testdata", name))
		require.NoError(t, err)
		return string(text)
	}
	checkExamples(t, map[string]example{
		"etcd": {
			text:    chart("etcd-chart.yaml"),
			env:     "ETCD_CONFIG_FILE=/opt/etcd/conf/etcd.conf.yml|ETCD_NAME=?|ETCD_ON_K8S=yes|MY_POD_NAME=? external",
			mounted: "^/opt/etcd/conf/etcd.conf.yml=snapshot-count: 5000$",
		},
		"consul": {
			text:    chart("consul-chart.yaml"),
			server:  &consul,
			args:    "agent|-advertise=?|-config-dir=/consul/config|-encrypt=?|-config-dir=/consul/extra|-hcl=leave_on_terminate = true",
			env:     "ADVERTISE_IP=? external|GOSSIP_KEY=? external",
			mounted: `^/consul/config/server.json=.*\|/consul/extra/values.json=.*raft_trailing_logs`,
			warning: "edits .*values.json.*StatefulSet mesh-server is tested, and not DaemonSet mesh-client",
		},
	})
}

const services = "services:\n  etcd:\n    image: r/etcd:3\n    "

var composeExamples = map[string]example{
	"a command as text":          {text: services + "entrypoint: /bin/etcd --a\n    command: >\n      --b 'x y'\n      --c", args: "--a|--b|x y|--c"},
	"a backslash joins no lines": {text: services + "command: |\n      --a \\\n      --b", args: "--a|\n--b"},
	"escapes":                    {text: services + `command: --a '\n;' "\"\q\t\\n|" \&`, args: "--a|\\n;|\"q\t\\n||&"},
	"an operator":                {text: services + "command: mkdir /hush && etcd --a", problem: "Compose would end the command at"},
	"interpolation": {
		text: services + "command: ['--a=${UNSET:-${B}}', '--b=$$B', '--c=$UNSET', '--d=${E-1}${E:-2}${B:+3}']\n== +.env\nB=b # one\nE=\nETCD_X=1",
		args: "--a=b|--b=$B|--c=?|--d=23", leftOut: "ETCD_X Compose uses it only", warning: ".env was read",
	},
	"a shell": {text: services + "environment: [A=1]\n    command: sh -c 'exec etcd --a=$$A'", args: "--a=1", env: "A=1"},
	"env_file": {
		text: services + "env_file: [a.env, {path: none, required: false}]\n    environment: {A: 010, H: }\n== +a.env\nA=0\nexport B=\"x\\ty\" # z\nC='$B'\nD=${A}#1 # z\nE=\"\" # z\nF=",
		env:  "A=010|B=x\ty|C=$B|D=010#1|E=|F=|H=? external", warning: "a.env was read.*none is not on this machine",
	},
	"a given env_file":   {text: services + "env_file: /x/a.env\n== a.env\nETCD_A=1", env: "ETCD_A=1"},
	"a missing env_file": {text: services + "env_file: a.env", problem: "add a copy"},
	"overrides": {
		text: services + "command: [--a]\n    environment: [A=1, B=1, C=1]\n== more\nservices: {etcd: {command: [--b], environment: {B: 2, C: !reset null}}}",
		args: "--b", env: "A=1|B=2", leftOut: "C a later file resets it",
	},
	"a mounted script": {text: services + "entrypoint: /run\n    volumes: ['./a.sh:/run:ro']\n== a.sh\netcd --a", args: "--a", mounted: "^/run="},
	"profiles":         {text: "services: {a: {image: etcd, profiles: [x]}, b: {image: etcd, command: --b}}", args: "--b", warning: "not service a"},
	"override tag":     {text: services + "environment: [A=1]\n== more\nservices:\n  etcd:\n    environment: !override\n      B: 2", env: "B=2"},
	"extends":          {text: "services:\n  a: {extends: b, environment: [A=1]}\n  b: {image: etcd, environment: [A=1], command: --b}", args: "--b", env: "A=1"},
	"anchors": {
		text: "x-e: &e {ETCD_A: 1}\nx-s: &s {image: etcd}\nservices:\n  app: {image: app, command: --x}\n  e1: {<<: *s, environment: {<<: *e, ETCD_NAME: a}}\n  e2: {<<: *s, environment: {<<: *e, ETCD_NAME: b, ETCD_B_C: hush}}",
		env:  "ETCD_A=1|ETCD_NAME=a", warning: "those of service e1, which differs from service e2 in b-c$",
	},
	"configs": {text: services + "configs: [{source: c, target: /c.yml}]\nconfigs: {c: {content: 'a: ${N:-1}'}}", mounted: "^/c.yml=a: 1$"},
	"members and clients": {
		text: "services:\n  a: {image: consul, command: agent}\n  b: {image: consul, command: agent -server}", args: "agent|-server",
		server: &Server{Program: "consul", Prefix: "CONSUL_", Subcommand: "agent", IsMember: func(l Launch) bool { return len(l.Args) > 1 }},
	},
	"two clusters":        {text: "services:\n  a: {image: etcd, command: --initial-cluster=a}\n  b: {image: etcd, command: --initial-cluster=b --x}", problem: "ambiguous: service a, service b"},
	"a required value":    {text: services + "command: --a=${E:?hush}\n== +.env\nE=", problem: "required variable E is empty"},
	"an options variable": {text: services + "environment: [ETCD_OPTS=--a]", env: "ETCD_OPTS=--a"},
	"only include":        {text: "include: [a.yaml]", problem: "does not follow include"},
	"extends elsewhere":   {text: services + "\n  two: {extends: {file: a.yaml, service: a}}", warning: "service two is not read"},
	"build":               {text: services + "build: .", warning: "does not follow build"},
	"bad interpolation":   {text: services + "command: --a=${hush##x}", problem: "cannot interpolate"},
	"endless extends":     {text: services + "extends: etcd", problem: "nested more than"},
	"include":             {text: services + "\ninclude: [a]", problem: "include"},
}

func TestCompose(t *testing.T) { checkExamples(t, composeExamples) }

func TestOtherFormsAreNamed(t *testing.T) {
	examples := map[string]example{}
	for text, name := range map[string]string{
		"replicaCount: 3\nauth: {rbac: {rootPassword: hush}}":      "Helm values",
		"server:\n  enabled: true":                                 "Helm values",
		"kind: Pod\nmetadata:\n  name: {{ .Release.Name }}":        "Helm template",
		"apiVersion: v2\nname: etcd\nversion: 1.0.0":               "Chart.yaml",
		"resources:\n- a.yaml":                                     "Kustomization",
		"apiVersion: kustomize.config.k8s.io/v1\nkind: Component":  "Kustomization",
		"apiVersion: etcd.example/v1\nkind: EtcdCluster\nspec: {}": "custom resource .EtcdCluster",
		"job \"etcd\" {\n  type = \"service\"\n}":                  "Nomad job",
		"ETCD_NAME={{ inventory_hostname }}":                       "Jinja",
		"{% if tls %}\nname: a\n{% endif %}":                       "Jinja",
		"- hosts: all\n  roles: [etcd]":                            "Ansible playbook",
		"etcd_version: 3\netcd_port: 1":                            "Ansible role",
		"# syntax\nARG V=1\nFROM etcd\nENV ETCD_A=1":               "Dockerfile",
		"resource \"helm_release\" \"etcd\" {\n}":                  "Terraform",
		"[Unit]\n[Container]\nExec=etcd --a":                       "Quadlet",
		"etcd1:\n  image: etcd\n  command: etcd":                   "version 1 of Compose",
	} {
		examples[text] = example{text: text, problem: "^file: sunder does not read .*" + name}
	}
	checkExamples(t, examples)
}

func TestOwnFilesAreUntouched(t *testing.T) {
	for _, text := range []string{
		"server = true\nnode_meta {\n  CONSUL_RACK = \"a\"\n}", "server=true", "SERVER = true", "",
		`bind_addr = "{{ GetPrivateInterfaces | include \"network\" \"10.0.0.0/8\" | attr \"address\" }}"`,
		`bind_addr = "{{ include \"name\" \"eth0\" GetAllInterfaces | attr \"address\" }}"`,
		"services {\n  name = \"a\"\n  kind = \"b\"\n}", `{"services": [{"name": "a"}], "server": true}`, `{"services": {"name": "a"}}`,
		"{\n\"encrypt\": a}", "name: a\nclient-transport-security: {auto-tls: true}", "name: [", "# {{ a_b }}\nname: a",
		"server = true\n" + strings.Repeat("# filler\n", 400_000),
	} {
		for _, server := range []Server{etcd, consul} {
			launch, err := readText(t, text, server)
			require.NoError(t, err, "%.80s", text)
			require.Len(t, launch.Own, 1, "%.80s", text)
			require.Equal(t, text, launch.Own[0].Text)
			require.False(t, Recognizes("file", []byte(text), server))
		}
	}
}

func TestSunderDoesNotLinkTheOracle(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "../../../cmd/sunder").Output()
	require.NoError(t, err)
	require.Contains(t, string(out), "targets/internal/forms")
	require.NotContains(t, string(out), "compose-go")
}
