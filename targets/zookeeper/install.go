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

// program is how servers are started on this machine.
type program struct {
	java, classPath string
}

// debian is where Debian's package has what servers need; the first one names the others but for the log.
var debian = []string{"/usr/share/java/zookeeper.jar", "/usr/share/java/slf4j-simple.jar"}

// homeEnv names where ZooKeeper's own archive was unpacked.
const homeEnv = "ZOOKEEPER_HOME"

// installedIn returns the program of the ZooKeeper in a directory, if there is one: its unpacked archive, or
// Homebrew's package, which has the archive's files in libexec and the logging configuration among its examples.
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
	jars, _ := fs.Glob(os.DirFS(dir), "lib/zookeeper-*.jar") // the pattern is right
	return len(jars) > 0
}

// find looks for what servers need. Its error says how to install it.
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
				"elsewhere, unpack its archive, and set ZOOKEEPER_HOME to where that is")
		}
	}
	return program{java, strings.Join(debian, ":")}, nil
}

// files are what a server is made of: the class path, what its archives name in turn, and all that java comes with.
func (p program) files() ([]string, error) {
	java, err := filepath.EvalSymlinks(p.java)
	if err != nil {
		return nil, err
	}
	home := filepath.Dir(filepath.Dir(java)) // …/bin/java
	if _, err := os.Stat(filepath.Join(home, "lib", "modules")); err != nil {
		return nil, fmt.Errorf("%s is no program of Java itself, so that it is not known what it needs: %w", java, err)
	}
	files := []string{p.java, home}
	for entry := range strings.SplitSeq(p.classPath, ":") {
		if strings.HasSuffix(entry, "*") || !strings.HasSuffix(entry, ".jar") {
			files = append(files, strings.TrimSuffix(entry, "/*"))
			continue
		}
		more, err := named(entry)
		if err != nil {
			return nil, err
		}
		files = append(append(files, entry), more...)
	}
	return files, nil
}

// named returns the archives that an archive names in its manifest (Class-Path) and that are there, as it names more
// than servers need.
func named(jar string) (files []string, err error) {
	z, err := zip.OpenReader(jar)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", jar, err)
	}
	defer z.Close()
	f, err := z.Open("META-INF/MANIFEST.MF")
	if err != nil {
		return nil, nil //nolint:nilerr // it names none
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxAnswer))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", jar, err)
	}
	whole := strings.NewReplacer("\r\n ", "", "\n ", "").Replace(string(text)) // lines are folded
	for line := range strings.Lines(whole) {
		list, ok := strings.CutPrefix(strings.TrimSpace(line), "Class-Path:")
		if !ok {
			continue
		}
		for _, name := range strings.Fields(list) {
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
