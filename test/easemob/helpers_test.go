// Package easemob_test tests Easemob's REST API against a running server. Each table names the page that it
// follows, under https://doc.easemob.com/document/server-side/.
package easemob_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"kith.example/gateway/adminapi"
	"kith.example/gateway/httpapi"
	"kith.example/internal/server/servertest"
)

// An app is a stored tenant with the easemob profile.
type app struct {
	t      *testing.T
	server *servertest.Server
	name   string // the tenant's name, which is also its org
	URL    string // ends in /{org}/{app}

	clientID, secret, token string
}

// newApp starts a server with the app acme#chat, which has additional KEY=VALUE settings.
func newApp(t *testing.T, settings ...string) *app {
	t.Helper()
	s, err := servertest.Start(t, servertest.Config(t, t.TempDir()))
	must(t, err)
	return (&app{t: t, server: s}).neighbor("acme", settings...)
}

// neighbor creates another app on the same server.
func (a *app) neighbor(name string, settings ...string) *app {
	a.t.Helper()
	created := a.admin("tenants/create", map[string]any{"tenant": name, "app": "chat", "profile": "easemob"})
	b := &app{
		t:        a.t,
		server:   a.server,
		name:     name,
		URL:      a.server.HTTPURL() + "/" + name + "/chat",
		clientID: created.get("client_id"),
		secret:   created.get("client_secret"),
	}
	b.token = b.rest("POST token", b.credentials(b.secret, `""`)).want(200, "").get("access_token")
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		a.admin("tenants/set", map[string]any{"tenant": name, "settings": map[string]string{key: value}})
	}
	return b
}

// credentials returns the body of a request for an app token.
func (a *app) credentials(secret, ttl string) string {
	return fmt.Sprintf(`{"grant_type":"client_credentials","client_id":%q,"client_secret":%q,"ttl":%s}`, a.clientID, secret, ttl)
}

// withToken returns a copy of the app that sends token to both APIs.
func (a *app) withToken(token string) *app {
	b := *a
	b.token, b.secret = token, token
	return &b
}

// admin calls the operator's API, which must succeed.
func (a *app) admin(path string, req any) reply {
	a.t.Helper()
	body, err := json.Marshal(req)
	must(a.t, err)
	resp, err := adminapi.OperatorClient(a.server.Dir).Post("http://"+a.server.InternalPort.Addr().String()+"/admin/"+path,
		"application/json", bytes.NewReader(body))
	must(a.t, err)
	return reply{servertest.ReadResponse(a.t, resp), a.t, path}.want(200, "")
}

// users creates users without passwords, which are slow to hash.
func (a *app) users(ids ...string) {
	a.t.Helper()
	for _, id := range ids {
		a.native("", "Users.Create", `{"user_id":"`+id+`"}`).want(200, "")
	}
}

// rest calls an endpoint, such as "GET users/ann". headers holds alternating names and values.
func (a *app) rest(call, body string, headers ...string) reply {
	a.t.Helper()
	method, path, _ := strings.Cut(call, " ")
	req, err := http.NewRequest(method, a.URL+"/"+path, strings.NewReader(body))
	must(a.t, err)
	headers = append([]string{"Authorization", "Bearer " + a.token, "Content-Type", "application/json"}, headers...)
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := servertest.HTTPClient.Do(req)
	must(a.t, err)
	return reply{servertest.ReadResponse(a.t, resp), a.t, call}
}

// native waits for pending tells, and calls a native method as user, or as the tenant if user is empty.
func (a *app) native(user, method, body string) reply {
	a.t.Helper()
	a.server.AwaitSettled()
	headers := []string{"Authorization", "Bearer " + a.secret}
	if user != "" {
		headers = append(headers, httpapi.UserHeader, user)
	}
	return reply{a.server.Post(a.t, method, cmp.Or(body, "{}"), headers...), a.t, method}
}

// A step is a call and its expected reply.
type step struct {
	call   string // an endpoint, such as "GET users/ann", or a native method
	as     string // the user of a native method
	body   string
	status int    // defaults to 200
	want   string // see reply.want
}

// run runs the steps of a documentation page in order.
func (a *app) run(page string, steps []step) {
	a.t.Helper()
	for i, s := range steps {
		var r reply
		if strings.Contains(s.call, " ") {
			r = a.rest(s.call, s.body)
		} else {
			r = a.native(s.as, s.call, s.body)
		}
		r.call = fmt.Sprintf("%s.html, step %d: %s", page, i+1, s.call)
		r.want(cmp.Or(s.status, 200), s.want)
	}
}

type reply struct {
	servertest.Response
	t    *testing.T
	call string
}

// want checks the status and, unless subset is empty, the JSON body. Objects can have more fields than in
// subset, but arrays must have the same length. A null matches a missing field.
func (r reply) want(status int, subset string) reply {
	r.t.Helper()
	if r.StatusCode != status || subset != "" && !containsJSON(r.parse(r.Text), r.parse(subset)) {
		r.t.Errorf("%s = %d %s, want %d %s", r.call, r.StatusCode, strings.TrimSpace(r.Text), status, subset)
	}
	return r
}

// get returns the value at a path such as "data.0.id", or "" if there is none.
func (r reply) get(path string) string {
	r.t.Helper()
	v := r.parse(r.Text)
	for key := range strings.SplitSeq(path, ".") {
		items, _ := v.([]any)
		fields, _ := v.(map[string]any)
		if i, err := strconv.Atoi(key); err == nil && i < len(items) {
			v = items[i]
		} else {
			v = fields[key]
			if v == nil {
				return ""
			}
		}
	}
	return fmt.Sprint(v)
}

func (r reply) parse(text string) (v any) {
	r.t.Helper()
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&v); err != nil {
		r.t.Fatalf("%s: %v in %s", r.call, err, text)
	}
	return v
}

func containsJSON(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		fields, ok := got.(map[string]any)
		for key := range want {
			ok = ok && containsJSON(fields[key], want[key])
		}
		return ok
	case []any:
		items, ok := got.([]any)
		ok = ok && len(items) == len(want)
		for i := range want {
			ok = ok && containsJSON(items[i], want[i])
		}
		return ok
	}
	return got == want
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
