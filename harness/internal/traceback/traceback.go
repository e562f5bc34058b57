// Package traceback reads the reports that Go, Rust, Python and Java programs print when they crash.
package traceback

import (
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/foreign"
)

// The limits of a [Stack].
const (
	maxFrames = 10
	maxFrame  = 100
)

// Stack is the part of a report that says where a program crashed. It converts to history.Backtrace.
type Stack struct {
	Detail string
	Frames []string
}

// Parse reads a report, which begins with the line that announces the crash.
func Parse(report []string) (s Stack) {
	switch first := report[0]; {
	case strings.HasSuffix(first, pythonHeader):
		s = parsePython(report[1:])
	case strings.HasPrefix(first, javaHeader):
		s = parseJava(report[1:])
	case rustHeader.MatchString(first):
		s = parseRust(report)
	case strings.HasPrefix(first, "{"):
		s = parseLogged(first)
	default:
		s = parseGo(report[1:])
	}

	s.Frames = slices.Compact(s.Frames) // the depth of a recursion varies
	s.Frames = s.Frames[:min(len(s.Frames), maxFrames)]
	for i, frame := range s.Frames {
		s.Frames[i] = foreign.Clip(frame, maxFrame)
	}
	return s
}

var (
	goHeader = regexp.MustCompile(`^goroutine \d+ .*:$`)
	// goCall matches a frame of the runtime's report: a function and its arguments.
	goCall = regexp.MustCompile(`^(panic|[^\s(]*\.[^\s]*)\([^()]*\)$`)
	// goHelper matches the runtime, and the packages that panic or log on behalf of their callers.
	goHelper = regexp.MustCompile(`^(runtime|internal|sync|reflect|syscall|log|go\.uber\.org/zap)[./]|` +
		`/(logrus|zerolog|go-hclog|klog|glog)[./]|(?i:logger\)?\.(log|output)f?$|\.(panic|fatal|assert|must)(f|ln)?$)`)
	// goNoise matches the parts of a function's name that change between versions: the major version of a module, type
	// arguments, and the numbers of closures.
	goNoise = regexp.MustCompile(`/v\d+\b|\[\.\.\.\]|\[.*\]|(\.(func|gowrap|deferwrap)?\d+|-range\d+|-fm)+$|[(*)]`)
)

// parseGo reads the first goroutine of the runtime's report.
func parseGo(lines []string) (s Stack) {
	var functions []string
	inGoroutine := false
	for _, line := range lines {
		switch call := goCall.FindStringSubmatch(line); {
		case strings.HasPrefix(line, "[signal "):
			s.Detail = line
		case goHeader.MatchString(line) && inGoroutine:
			s.Frames = goFrames(functions)
			return s
		case goHeader.MatchString(line):
			inGoroutine = true
		case inGoroutine && call != nil:
			functions = append(functions, call[1])
		}
	}
	s.Frames = goFrames(functions)
	return s
}

// parseLogged reads the stack in a JSON line of zap or a similar logger.
func parseLogged(line string) Stack {
	var logged struct{ Stacktrace string }
	if json.Unmarshal([]byte(line), &logged) != nil {
		return Stack{}
	}
	functions := slices.DeleteFunc(strings.Split(logged.Stacktrace, "\n"), func(line string) bool {
		return line == "" || strings.ContainsAny(line, "\t ")
	})
	return Stack{Frames: goFrames(functions)}
}

// goFrames returns the frames below the deepest panic. Those above it are deferred functions, which may have recovered
// from it only to panic again.
func goFrames(functions []string) (frames []string) {
	for _, function := range functions {
		switch {
		case function == "panic" || function == "runtime.gopanic":
			frames = nil
		case !goHelper.MatchString(function):
			frames = append(frames, path.Base(goNoise.ReplaceAllString(function, "")))
		}
	}
	return frames
}

var (
	// rustHeader captures the file of a panic. Before Rust 1.73, the message came first, in quotes.
	rustHeader = regexp.MustCompile(`^thread '.* panicked at (?:'(.*)', )?(\S+?):\d+:\d+:?$`)
	rustFrame  = regexp.MustCompile(`^\s*\d+: +(?:0x[0-9a-f]+ - )?(.+)$`)
	rustHelper = regexp.MustCompile(`^<*&?(std|core|alloc|log|tracing\w*|backtrace|_*rust\w*)(\[\w+\])?(::|$)|` +
		`^<\S+ as (std|core|alloc)::[^>]*(Fn|SliceIndex|Display)|^<unknown>`)
	rustNoise = regexp.MustCompile(`::h[0-9a-f]{16}$|\[[0-9a-f]+\]|::\{\{?closure[^}]*\}\}?`)
)

// parseRust reads a panic. It has a backtrace only if RUST_BACKTRACE is set; otherwise its file is the only frame.
func parseRust(report []string) (s Stack) {
	header := rustHeader.FindStringSubmatch(report[0])
	s.Detail = header[1]
	if s.Detail == "" && len(report) > 1 {
		s.Detail = report[1]
	}

	for _, line := range report[1:] {
		if m := rustFrame.FindStringSubmatch(line); m != nil && !rustHelper.MatchString(m[1]) {
			s.Frames = append(s.Frames, rustNoise.ReplaceAllString(m[1], ""))
		}
	}
	if s.Frames == nil {
		s.Frames = []string{shortPath(header[2])}
	}
	return s
}

// shortPath returns the name of a source file. If many modules have such a file, it adds the module's directory.
func shortPath(file string) string {
	dir, name := path.Split(file)
	if !slices.Contains([]string{"mod.rs", "lib.rs", "main.rs", "__init__.py"}, name) {
		return name
	}
	return path.Join(path.Base(strings.TrimSuffix(dir, "src/")), name)
}

const pythonHeader = "Traceback (most recent call last):"

var (
	pythonFrame = regexp.MustCompile(`^\s+File "(.*)", line \d+, in (.+)$`)
	// pythonLibrary matches the files of the standard library, and also those of installed packages.
	pythonLibrary = regexp.MustCompile(`^<frozen |/lib/python\d[\d.]*/`)
)

// parsePython reads a traceback, whose innermost frame comes last. In a chain of exceptions, it reads the original one.
func parsePython(lines []string) (s Stack) {
	if end := slices.IndexFunc(lines, pythonChain.MatchString); end >= 0 {
		lines = lines[:end]
		if i := slices.IndexFunc(lines, pythonException.MatchString); i >= 0 {
			s.Detail = lines[i]
		}
	}

	for _, line := range lines {
		m := pythonFrame.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		if file := m[1]; !pythonLibrary.MatchString(file) || strings.Contains(file, "-packages/") {
			s.Frames = append(s.Frames, strings.TrimSuffix(shortPath(file), ".py")+"."+m[2])
		}
	}
	slices.Reverse(s.Frames)
	return s
}

const (
	javaHeader = `Exception in thread "`
	javaCause  = "Caused by: "
)

var (
	// javaFrame captures a class and a method, without the module and the package. It leaves out suppressed exceptions,
	// which are indented further.
	javaFrame  = regexp.MustCompile(`^\tat (?:\S*/)?((?:[\w$]+\.)*?)([\w$]+\.[\w$<>]+)\(`)
	javaHelper = regexp.MustCompile(`^(javax?|jdk|sun|kotlin|scala|org\.slf4j|ch\.qos|org\.apache\.log\w+)\.`)
	javaNoise  = regexp.MustCompile(`\$\d+`) // the numbers of lambdas and anonymous classes
)

// parseJava reads the frames of an exception or, if it has causes, those of the original one.
func parseJava(lines []string) (s Stack) {
	for _, line := range lines {
		if cause, ok := strings.CutPrefix(line, javaCause); ok {
			s = Stack{Detail: cause}
		}
		if m := javaFrame.FindStringSubmatch(line); m != nil && !javaHelper.MatchString(m[1]) {
			s.Frames = append(s.Frames, javaNoise.ReplaceAllString(m[2], ""))
		}
	}
	return s
}
