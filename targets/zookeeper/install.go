package zookeeper

import (
	"archive/zip"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// A program is the Java binary and class path that start a server.
type program struct {
	java, classPath string
}

// debian is the class path for Debian's package. The first jar's manifest lists all dependencies except the logger.
var debian = []string{"/usr/share/java/zookeeper.jar", "/usr/share/java/slf4j-simple.jar"}

// homeEnv is the environment variable for the directory of an unpacked ZooKeeper release.
const homeEnv = "ZOOKEEPER_HOME"

// installedIn looks for ZooKeeper in dir. That may be an unpacked release, or Homebrew's package, which has the release
// in libexec and the logging configuration among its examples.
func installedIn(java, dir string) (p program, ok bool) {
	config := filepath.Join(dir, "conf")
	if libexec := filepath.Join(dir, "libexec"); hasJars(libexec) {
		dir, config = libexec, filepath.Join(libexec, "conf")
	}
	if _, err := os.Stat(config); err != nil && filepath.Base(dir) == "libexec" {
		config = filepath.Join(filepath.Dir(dir), "share", "zookeeper", "examples")
	}
	return program{java, cmp.Or(os.Getenv("ZOOCFGDIR"), config) + ":" + filepath.Join(dir, "lib", "*")}, hasJars(dir)
}

func hasJars(dir string) bool {
	jars, _ := fs.Glob(os.DirFS(dir), "lib/zookeeper-*.jar") // the pattern is valid
	return len(jars) > 0
}

// find locates Java and ZooKeeper. Its error says how to install them.
func find() (program, error) {
	java, err := exec.LookPath("java")
	if err != nil {
		return program{}, errors.New("java is not on PATH; on Debian and Ubuntu: apt-get install zookeeper")
	}
	if home := os.Getenv(homeEnv); home != "" {
		p, ok := installedIn(java, home)
		if !ok {
			return program{}, fmt.Errorf("%s=%s: there is no lib/zookeeper-*.jar", homeEnv, home)
		}
		return p, nil
	}
	for _, name := range []string{"zkServer.sh", "zkServer"} { // as in the official image, and in Homebrew
		script, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		target, _ := filepath.EvalSymlinks(script) // LookPath has just followed them
		for _, path := range []string{script, target} {
			if p, ok := installedIn(java, filepath.Dir(filepath.Dir(path))); ok {
				return p, nil
			}
		}
	}
	for _, jar := range debian {
		if _, err := os.Stat(jar); err != nil {
			return program{}, errors.New("ZooKeeper is not installed; on Debian and Ubuntu: apt-get install zookeeper; " +
				"elsewhere, unpack its archive, and set ZOOKEEPER_HOME to that directory")
		}
	}
	return program{java, strings.Join(debian, ":")}, nil
}

// files returns the files that a server needs: the class path, the jars that its manifests list, and the Java runtime.
func (p program) files() ([]string, error) {
	java, err := filepath.EvalSymlinks(p.java)
	if err != nil {
		return nil, err
	}
	home := filepath.Dir(filepath.Dir(java)) // …/bin/java
	if _, err := os.Stat(filepath.Join(home, "lib", "modules")); err != nil {
		return nil, fmt.Errorf("%s is not inside a Java runtime, so its dependencies are unknown: %w", java, err)
	}
	files := []string{p.java, home}
	for entry := range strings.SplitSeq(p.classPath, ":") {
		if strings.HasSuffix(entry, "*") || !strings.HasSuffix(entry, ".jar") {
			files = append(files, strings.TrimSuffix(entry, "/*"))
			continue
		}
		more, err := manifestJars(entry)
		if err != nil {
			return nil, err
		}
		files = append(append(files, entry), more...)
	}
	return files, nil
}

// manifestJars returns the jars in a manifest's Class-Path that exist. Manifests list more than a server needs.
func manifestJars(jar string) (files []string, err error) {
	z, err := zip.OpenReader(jar)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", jar, err)
	}
	defer z.Close()
	f, err := z.Open("META-INF/MANIFEST.MF")
	if err != nil {
		return nil, nil //nolint:nilerr // a jar without a manifest has no dependencies
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxAnswer))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", jar, err)
	}
	whole := strings.NewReplacer("\r\n ", "", "\n ", "").Replace(string(text)) // unfold continued lines
	for line := range strings.Lines(whole) {
		list, ok := strings.CutPrefix(strings.TrimSpace(line), "Class-Path:")
		if !ok {
			continue
		}
		for name := range strings.FieldsSeq(list) {
			if !filepath.IsAbs(name) {
				name = filepath.Join(filepath.Dir(jar), name)
			}
			if _, err := os.Stat(name); err == nil {
				files = append(files, name)
			}
		}
	}
	return files, nil
}
