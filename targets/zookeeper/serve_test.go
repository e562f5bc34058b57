package zookeeper

import (
	"archive/zip"
	"flag"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConfig(t *testing.T) {
	s := &server{id: 2, servers: "1=10.0.0.1:7001:7002,2=10.0.0.2:7001:7002", client: "10.0.0.2:7003", dir: "/data"}
	require.NoError(t, s.check([]string{"snapCount=500"}))
	require.Equal(t, `dataDir=/data
clientPortAddress=10.0.0.2
clientPort=7003
tickTime=500
initLimit=20
syncLimit=4
maxSessionTimeout=60000
maxClientCnxns=0
admin.enableServer=false
4lw.commands.whitelist=srvr
fastleader.maxNotificationInterval=1000
cnxTimeout=500
preAllocSize=1024
snapCount=500
server.1=10.0.0.1:7001:7002
server.2=10.0.0.2:7001:7002
`, s.config([]string{"snapCount=500"}))
}

func TestWrongFlagsOfAServer(t *testing.T) {
	for want, args := range map[string][]string{
		"--client":         {"--id", "1", "--servers", "1=h:1:2"},
		"--servers":        {"--id", "1", "--servers", "h:1:2", "--client", "h:3", "--dir", "d"},
		"--dir":            {"--id", "1", "--servers", "1=h:1:2", "--client", "h:3"},
		"not in --servers": {"--id", "2", "--servers", "1=h:1:2", "--client", "h:3", "--dir", "d"},
		"as in zoo.cfg":    {"--id", "1", "--servers", "1=h:1:2", "--client", "h:3", "--dir", "d", "--", "snapCount"},
	} {
		flags := flag.NewFlagSet("", flag.ContinueOnError)
		read := Entry().Role.New(flags)
		require.NoError(t, flags.Parse(args))
		_, err := read(flags.Args())
		require.ErrorContains(t, err, want)
	}
}

func TestMissing(t *testing.T) {
	bin, home := t.TempDir(), t.TempDir()
	t.Setenv("PATH", bin)
	t.Setenv("ZOOKEEPER_HOME", home)
	_, err := Entry().Files()
	require.ErrorContains(t, err, "java is not on PATH; on Debian and Ubuntu: apt-get install zookeeper")
	require.NoError(t, os.WriteFile(filepath.Join(bin, "java"), []byte("#!/bin/sh\n"), 0o700))
	_, err = Entry().Files()
	require.ErrorContains(t, err, "there is no lib/zookeeper-*.jar")
	require.NoError(t, os.Mkdir(filepath.Join(home, "lib"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(home, "lib", "zookeeper-3.9.2.jar"), nil, 0o600))
	found, err := find()
	require.NoError(t, err)
	require.Equal(t, program{filepath.Join(bin, "java"), home + "/conf:" + home + "/lib/*"}, found)
	_, err = found.files()
	require.ErrorContains(t, err, "is not inside a Java runtime")

	t.Setenv("ZOOKEEPER_HOME", "")
	t.Setenv("ZOOCFGDIR", "/conf")
	require.NoError(t, os.Mkdir(filepath.Join(home, "bin"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(home, "bin", "zkServer.sh"), []byte("#!/bin/sh\n"), 0o700))
	t.Setenv("PATH", bin+":"+filepath.Join(home, "bin"))
	found, err = find()
	require.NoError(t, err)
	require.Equal(t, "/conf:"+home+"/lib/*", found.classPath, "as in the official image")
}

// JARs that a JAR's manifest names are included if they exist.
func TestFilesOfAClassPath(t *testing.T) {
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	require.NoError(t, os.MkdirAll(at("jre/bin"), 0o700))
	require.NoError(t, os.MkdirAll(at("jre/lib"), 0o700))
	for _, name := range []string{"jre/bin/java", "jre/lib/modules", "there.jar"} {
		require.NoError(t, os.WriteFile(at(name), nil, 0o600))
	}
	f, err := os.Create(at("main.jar"))
	require.NoError(t, err)
	z := zip.NewWriter(f)
	w, err := z.Create("META-INF/MANIFEST.MF")
	require.NoError(t, err)
	_, err = io.WriteString(w, "Manifest-Version: 1.0\r\nClass-Path: there.jar "+dir+"/elsewh\r\n ere.jar gone.jar\r\n\r\n")
	require.NoError(t, err)
	require.NoError(t, z.Close())
	require.NoError(t, f.Close())
	require.NoError(t, os.WriteFile(at("elsewhere.jar"), nil, 0o600))
	p := program{at("jre/bin/java"), at("main.jar") + ":" + at("lib") + "/*"}
	files, err := p.files()
	require.NoError(t, err)
	require.Equal(t, []string{
		at("jre/bin/java"), at("jre"), at("main.jar"), at("there.jar"), at("elsewhere.jar"), at("lib"),
	}, files)
}

// A server's exit is an error, even with status 0.
func TestAServerThatEnds(t *testing.T) {
	bin, home := t.TempDir(), t.TempDir()
	t.Setenv("PATH", bin)
	t.Setenv("ZOOKEEPER_HOME", home)
	require.NoError(t, os.WriteFile(filepath.Join(bin, "java"), []byte("#!/bin/sh\necho \"$@\"\n"), 0o700))
	require.NoError(t, os.Mkdir(filepath.Join(home, "lib"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(home, "lib", "zookeeper-3.9.2.jar"), nil, 0o600))
	s := &server{id: 1, servers: "1=127.0.0.1:1:2", client: "127.0.0.1:3", dir: t.TempDir()}
	require.ErrorContains(t, s.Serve(t.Context(), nil, io.Discard), "the server ended")
	id, err := os.ReadFile(filepath.Join(s.dir, "myid"))
	require.NoError(t, err)
	require.Equal(t, "1", string(id))
}

func TestConfigIsASCII(t *testing.T) {
	s := &server{id: 1, servers: "1=h:1:2", client: "h:3", dir: "/jörg's data\\n\n🙂"}
	config := s.config([]string{`name=é\t`})
	require.Contains(t, config, `dataDir=/j\u00f6rg's data\\n\u000a\ud83d\ude42`+"\n")
	require.Contains(t, config, `name=\u00e9\t`+"\n", "a line of the user's keeps its own escapes")
	s.dir = "/j\xf6rg"
	require.ErrorContains(t, s.check(nil), "not UTF-8")
}

func TestHomebrewsZooKeeperIsFound(t *testing.T) {
	prefix, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	keg := filepath.Join(prefix, "Cellar [1]", "zookeeper", "3.9.2")
	for _, file := range []string{prefix + "/bin/java", keg + "/bin/zkServer", keg + "/libexec/lib/zookeeper-3.9.2.jar"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
		require.NoError(t, os.WriteFile(file, nil, 0o700))
	}
	require.NoError(t, os.Symlink(keg+"/bin/zkServer", prefix+"/bin/zkServer"))
	t.Setenv("PATH", prefix+"/bin")
	t.Setenv("ZOOCFGDIR", "")
	for _, home := range []string{"", keg, keg + "/libexec"} {
		t.Setenv("ZOOKEEPER_HOME", home)
		found, err := find()
		require.NoError(t, err, home)
		require.Equal(t, keg+"/share/zookeeper/examples:"+keg+"/libexec/lib/*", found.classPath, home)
	}
}
