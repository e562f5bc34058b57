package described

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/target"
)

const byBody = `program: sh
flags: {level: strong}
headers: {Authorization: 'Bearer {{flag "level"}}', Host: db.test}
read: {method: GET, path: '/?level={{flag "level"}}', value: '$["{{.Key}}"][0]', absent_if: '$.error == "no key"'}
write: {method: PUT, path: '/{{.Key}}/{{.Value}}'}
cas:
  method: POST
  path: /{{.Key}}/{{.Value}}
  headers: {If-Match: "{{.Old}}", content-type: text/sql}
  body: "{}"
  ok_if: $.changed == 1
  mismatch_if: $.changed == 0
  failed: [200, 500]
  failed_if: search($.error, "^not leader") || $ == "not leader"
`

func TestAnUnlistedSuccessNamesItsRemedy(t *testing.T) {
	d, err := Parse("db.yaml", []byte(byBody))
	require.NoError(t, err)
	for _, tt := range []struct {
		request *Request
		code    int
		want    string
	}{
		{&d.Write, 204, "204: no (if that means success, add `ok: [204]` to the request)"},
		{&d.Write, 500, "500: no"},
		{d.CAS, 200, "200: no"}, // the status is listed, but no condition holds
	} {
		_, err := d.classify(tt.request, Call{}, tt.code, []byte("no"))
		require.EqualError(t, err, tt.want)
	}
}

func TestOutcomesByBody(t *testing.T) {
	var code int
	var answer string
	var asked *http.Request
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked = r
		w.WriteHeader(code)
		_, _ = io.WriteString(w, answer)
	}))
	t.Cleanup(server.Close)
	d, err := Parse("db.yaml", []byte(byBody))
	require.NoError(t, err)
	c := dial(t, d, server.URL)
	for _, row := range []struct {
		code         int
		answer, want string
	}{
		{200, `{"changed": 1}`, "ok"},
		{200, `{"changed": 1.0}`, "ok"},
		{200, `{"changed": 0}`, "mismatch"},
		{200, `{"error": "not leader: n2 is"}`, "fail"},
		{500, "not leader\n", "fail"},
		{200, `{"error": "leadership lost"}`, "info"},
		{200, `{"changed": 0`, "info"},
		{200, ``, "info"},
		{500, `{"changed": 0}`, "info"},
		{500, `{"changed": 1}`, "info"},
		{503, "not leader", "info"},
	} {
		code, answer = row.code, row.answer
		_, err := c.CompareAndSet(t.Context(), "k", "1", "2")
		got := "info"
		switch {
		case err == nil:
			got = "ok"
		case errors.As(err, &target.Refusal{}):
			got = "mismatch"
		case errors.Is(err, target.ErrNotApplied):
			got = "fail"
		}
		require.Equal(t, row.want, got, "%d %s", code, answer)
	}
	require.Equal(t, "1", asked.Header.Get("If-Match"))
	require.Equal(t, []string{"text/sql"}, asked.Header.Values("Content-Type"))
	require.Equal(t, "Bearer strong", asked.Header.Get("Authorization"))
	require.Equal(t, "db.test", asked.Host)

	code, answer = 200, `{"r0.1": [7]}`
	value, _, err := c.Read(t.Context(), "r0.1")
	require.NoError(t, err)
	require.Equal(t, "7", *value)
	_, _, err = c.Read(t.Context(), "r0.2")
	require.ErrorIs(t, err, errAbsent, "a missing field does not prove that the key is absent")
	answer = `{"error": "no key"}`
	value, _, err = c.Read(t.Context(), "r0.2")
	require.NoError(t, err)
	require.Nil(t, value)
}

func TestABareFieldIsATestOfItsValue(t *testing.T) {
	conditions := map[string]bool{
		`$.a`: false, `$["a"]`: false, `$..a`: false, `$[?$.a]`: false, `$.b || ($.a && !$.c)`: false,
		`!$.a`: true, `!($.b || $.a)`: true,
	}
	for condition, negates := range conditions {
		holds, err := parseCondition(condition)
		require.NoError(t, err)
		for body, want := range map[string]bool{`{"a": true}`: true, `{"a": false}`: false, `{}`: false, `no JSON`: false} {
			held, err := holds([]byte(body))
			require.NoError(t, err)
			require.Equal(t, want != negates, held, "%s in %s", condition, body)
		}
		for _, value := range []string{`"not leader"`, `7`, `{}`, `[]`, `null`, `0`, `""`} {
			_, err := holds([]byte(`{"a": ` + value + `}`))
			require.ErrorIs(t, err, target.ErrRejected, "%s with %s", condition, value)
		}
	}
	for _, condition := range []string{`$.a == 0`, `count($.a) == 1`, `$[?@ == 0]`, `$.*`, `$.a && $.a != ""`} {
		holds, err := parseCondition(condition)
		require.NoError(t, err)
		held, err := holds([]byte(`{"a": 0}`))
		require.NoError(t, err, condition)
		require.True(t, held, condition)
	}
}

// A declared flag reaches every template, and only the other flags become arguments of members.
func TestFlags(t *testing.T) {
	d, err := Parse("db.yaml", []byte(`program: sh
flags: {level: 1.10}
arguments: ['{{flag "level"}}', '{{if eq (flag "level") "odd"}}{{.Odd}}{{end}}']
driver: {program: sh, arguments: [-c, 'echo {{flag "level"}} {{.Host}} {{.Port "client"}} >&2']}
`))
	require.NoError(t, err)
	target, err := New(*d, "--level=a=b", "--other=1")
	require.NoError(t, err)
	require.Equal(t, []string{"a=b", "", "--other=1"}, target.Spec(d.placeholder("n1", 1)).Command[1:])
	_, err = target.Dial(t.Context(), fakeNode{addr: "127.0.0.1:9"})
	require.ErrorContains(t, err, "has ended: a=b 127.0.0.1 9")
	require.Equal(t, "1.10", d.Flags["level"], "the description keeps its default")
	_, err = New(*d, "--level=odd")
	require.ErrorContains(t, err, "with the target flags --level=odd: arguments[1]: unknown field .Odd")
}
