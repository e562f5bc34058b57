package described

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/target"
)

// Request is a plain HTTP request to a member's port "client", and the meaning of its responses. The path, headers,
// body, JSONPath query and conditions are templates that can use [Call], or [Peer] if the request is about a member.
//
// A response has one of four outcomes: "failed", "absent", "mismatch" or "ok". Any other response and a timeout leave a
// write indeterminate. sunder does not send a request again after a redirect.
type Request struct {
	// Method is the HTTP method in capitals. It is required. A change of a key cannot use GET, which may be sent twice.
	Method string `yaml:"method"`
	// Path is the path and query. It begins with a slash.
	Path string `yaml:"path"`
	// Headers are further headers. They override those of the whole file.
	Headers map[string]string `yaml:"headers"`
	// Body is the request's body. If it begins with "{" or "[", the default content type is "application/json".
	Body string `yaml:"body"`
	// Value is the position of a read's value in a JSON response: names joined by dots, such as "node.value", or a
	// JSONPath query (RFC 9535) for one value, such as `$.rows[0]` or `$["{{.Key}}"]`. The default is the whole body.
	// The read fails if the position does not exist. An empty value and null mean that the key is absent, and `"7"` and
	// `7.0` are read as 7.
	Value string `yaml:"value"`
	// OK lists the statuses of success. The default is 200.
	OK []int `yaml:"ok"`
	// Absent lists the statuses of a read that finds no key.
	Absent []int `yaml:"absent"`
	// Mismatch lists the statuses of a compare-and-set that finds another value or no key. That request needs this
	// field or MismatchIf.
	Mismatch []int `yaml:"mismatch"`
	// Failed lists the statuses which prove that the request had no effect and never will. A wrong entry causes false
	// alarms.
	Failed []int `yaml:"failed"`
	// OKIf, AbsentIf, MismatchIf and FailedIf are conditions on the body, such as `$.changed == 1` or
	// `search($.error, "regexp")`. Each is a JSONPath filter expression in which "$" is the body, or its text if it is
	// not JSON. The outcome then needs both the condition and one of its statuses, which default to those of OK.
	// Outcomes with conditions are tried first, in the order Failed, Absent, Mismatch, OK. A bare field, such as
	// `$.success`, holds if it is true, and not if it is false or missing. Any other value ends the run.
	OKIf       string `yaml:"ok_if"`
	AbsentIf   string `yaml:"absent_if"`
	MismatchIf string `yaml:"mismatch_if"`
	FailedIf   string `yaml:"failed_if"`
}

// An outcome is the meaning of a response, named like its field of a [Request].
type outcome string

const (
	outcomeOK       outcome = "ok"
	outcomeAbsent   outcome = "absent"
	outcomeMismatch outcome = "mismatch"
	outcomeFailed   outcome = "failed"
)

// A rule gives the responses with one of its statuses an outcome, if the condition is empty or holds.
type rule struct {
	outcome   outcome
	statuses  []int
	condition string
}

// rules returns the rules of a request in the order in which they are tried: those with a condition first.
func (r *Request) rules() []rule {
	var conditional, plain []rule
	for _, one := range []rule{
		{outcomeFailed, r.Failed, r.FailedIf}, {outcomeAbsent, r.Absent, r.AbsentIf},
		{outcomeMismatch, r.Mismatch, r.MismatchIf}, {outcomeOK, r.OK, r.OKIf},
	} {
		if one.condition == "" {
			plain = append(plain, one)
			continue
		}
		if one.statuses == nil {
			one.statuses = r.OK
		}
		conditional = append(conditional, one)
	}
	return append(conditional, plain...)
}

// classify returns the outcome of the response to a request whose templates had the given data. A failed or
// indeterminate request is an error.
func (d *Description) classify(r *Request, data any, code int, body []byte) (outcome, error) {
	for _, rule := range r.rules() {
		if !slices.Contains(rule.statuses, code) {
			continue
		}
		if rule.condition != "" {
			holds, err := d.condition(rule.condition, data)
			if err != nil {
				return "", fmt.Errorf("%s_if: %w", rule.outcome, err)
			}
			held, err := holds(body)
			if err != nil {
				err = fmt.Errorf("%s_if of %s %s: %w", rule.outcome, r.Method, r.Path, err)
				select {
				case d.mistakes <- err:
				default: // the first one ends the run
				}
				return "", err
			}
			if !held {
				continue
			}
		}
		if rule.outcome == outcomeFailed { // the description defines this response as a definite failure
			return "", fmt.Errorf("%w: %w", responseError(code, body), target.ErrNotApplied)
		}
		return rule.outcome, nil
	}
	isListed := slices.ContainsFunc(r.rules(), func(one rule) bool { return slices.Contains(one.statuses, code) })
	if code/100 == 2 && !isListed {
		return "", fmt.Errorf("%w (if that means success, add `ok: [%d]` to the request)", responseError(code, body), code)
	}
	return "", responseError(code, body)
}

func responseError(code int, body []byte) error {
	return fmt.Errorf("%d: %s", code, shortened(bytes.TrimSpace(body)))
}

// condition fills in and parses a condition.
func (d *Description) condition(text string, data any) (holds func(body []byte) (bool, error), err error) {
	if text, err = d.fill(text, data); err != nil {
		return nil, err
	}
	return parseCondition(text)
}

// fillRequest executes the templates of a request, and checks the results.
func (d *Description) fillRequest(r *Request, data any) (field string, err error) {
	for field, text := range map[string]string{"path": r.Path, "body": r.Body} {
		if _, err := d.fill(text, data); err != nil {
			return field, fmt.Errorf("%w; a driver can send what a template cannot", err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
		if err := d.checkHeader(name, r.Headers[name], data); err != nil {
			return "headers." + name, err
		}
	}
	if !isQuery(r.Value) && strings.Contains(r.Value, "{{") {
		return "value", errors.New(`only a JSONPath can be a template, because keys contain dots: write $["{{.Key}}"]`)
	}
	path, err := d.fill(r.Value, data)
	if err == nil {
		err = checkPath(path)
	}
	if err != nil {
		return "value", err
	}
	for _, rule := range r.rules() {
		if rule.condition == "" {
			continue
		}
		if _, err := d.condition(rule.condition, data); err != nil {
			return string(rule.outcome) + "_if", err
		}
	}
	return "", nil
}

var headerName = regexp.MustCompile(`^[A-Za-z0-9_.-]+$`)

func (d *Description) checkHeader(name, text string, data any) error {
	value, err := d.fill(text, data)
	switch {
	case err != nil:
		return err
	case strings.HasSuffix(strings.ToLower(name), "idempotency-key"):
		return errors.New("this header allows a request to be sent twice; use a driver")
	case !headerName.MatchString(name) || strings.ContainsAny(value, "\r\n\x00"):
		return fmt.Errorf("%q is not a valid HTTP header", name+": "+value)
	}
	return nil
}

// resent lists the methods that proxies and Go's transport may resend when a connection breaks.
var resent = []string{http.MethodGet, http.MethodHead, http.MethodOptions, http.MethodTrace}

func (d *Description) checkRequests() (field string, err error) {
	requests := d.operatorRequests()
	maps.Copy(requests, d.requests())
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		if field, err := requests[name].check(name); err != nil {
			return subfield(name, field), err
		}
		hasKeys := d.Read.uses(".Key") || d.Write.uses(".Key") // otherwise the system is a single register
		for _, variable := range neededVariables[name] {
			if hasKeys && !requests[name].uses(variable) {
				return name, fmt.Errorf("the request must use {{%s}}", variable)
			}
		}
	}
	return "", nil
}

// neededVariables has the fields of [Call] without which a server cannot execute an operation.
var neededVariables = map[string][]string{
	opRead: {".Key"}, opWrite: {".Key", ".Value"}, opCAS: {".Key", ".Old", ".Value"}, opDelete: {".Key"},
}

func (r *Request) uses(variable string) bool {
	return strings.Contains(fmt.Sprint(r.Path, r.Headers, r.Body, r.Value), variable)
}

// check validates the request for an operation, or for a step of the setup, and fills in its defaults.
func (r *Request) check(op string) (field string, err error) {
	if r.OK == nil {
		r.OK = []int{http.StatusOK}
	}
	switch compares := len(r.Mismatch) > 0 || r.MismatchIf != ""; {
	case r.Method == "":
		return "method", errors.New("it is missing: use GET for a read, and PUT, POST or DELETE for a change")
	case strings.ContainsFunc(r.Method, func(c rune) bool { return (c < 'A' || c > 'Z') && c != '-' }):
		return "method", fmt.Errorf("%q is not one word in capital letters, such as PUT", r.Method)
	case len(r.OK) == 0:
		return "ok", errors.New("the list is empty, so the request can never succeed")
	case !strings.HasPrefix(r.Path, "/"):
		return "path", fmt.Errorf("%q does not begin with a slash", r.Path)
	case (op == opWrite || op == opCAS || op == opDelete) && slices.Contains(resent, r.Method):
		return "method", fmt.Errorf("HTTP allows a %s to be sent twice, "+
			"so it must not change anything; use PUT or POST", r.Method)
	case op != opRead && (len(r.Absent) > 0 || r.AbsentIf != ""):
		return "absent", errors.New("only a read can find a key absent; if that is a success, write `ok: [200, 404]`")
	case op != opRead && r.Value != "":
		return "value", errors.New("only a read has a value")
	case op != opCAS && compares:
		return "mismatch", errors.New("only a cas compares")
	case op == opCAS && !compares:
		return "", errors.New("mismatch must list the statuses of a failed comparison, or mismatch_if describe its body")
	}
	seen := map[int]bool{}
	for _, rule := range r.rules() {
		for _, code := range rule.statuses {
			switch {
			case code < 100 || code > 599:
				return "", fmt.Errorf("%d is not an HTTP status", code)
			case seen[code]:
				return "", fmt.Errorf("%d has two meanings", code)
			}
			seen[code] = rule.condition == ""
		}
	}
	return "", nil
}
