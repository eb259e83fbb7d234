package cli

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/gateway/socket"
	"kith.example/gateway/wire"
	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
)

func TestCall_WorksOnEveryTransport(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	conversation := s.OpenDirect(t)
	for _, address := range []string{
		s.HTTPURL(),
		s.Socket.Addr(socket.HTTP).String(),
		"ws://" + s.WebSocketAddr(),
		"ws://" + s.WebSocketAddr() + wire.SocketPath,
	} {
		var out bytes.Buffer
		c := CallCmd{ClientFlags: s.userFlags("ann", address), Method: "Directs.Open", Request: "-", JSON: true, Timeout: servertest.Timeout}
		must(t, c.Execute(strings.NewReader(`{"user_id":"bob"}`), &out))
		if want := `{"conversation_id":` + conversation.String() + "}\n"; out.String() != want {
			t.Errorf("%s: %q, want %q", address, out.String(), want)
		}
	}
}

func TestCall_PrettyPrintsReply(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	var out bytes.Buffer
	c := CallCmd{ClientFlags: s.userFlags("ann", s.HTTPURL()), Method: "Directs.Open", Request: `{"user_id":"bob"}`, Timeout: servertest.Timeout}
	must(t, c.Execute(nil, &out))
	if !strings.HasPrefix(out.String(), "{\n  \"conversation_id\": ") || strings.Contains(out.String(), "\x1b") {
		t.Errorf("printed %q", out.String())
	}
}

func TestCall_ErrorsAndExitCodes(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	stopped := s.userFlags("ann", "http://127.0.0.1:1")
	for _, c := range []struct {
		name, method, request string
		flags                 ClientFlags
		code                  int
		want                  string
	}{
		{"a refusal", "Messages.Send", `{"conversation_id":7,"content":{"text":{"text":"hi"}}}`, s.userFlags("ann", s.HTTPURL()), exitRefused,
			"not_found: the chat does not exist"},
		{"a refusal over WebSocket", "Messages.Send", `{"conversation_id":7,"content":{"text":{"text":"hi"}}}`,
			s.userFlags("ann", "ws://"+s.WebSocketAddr()), exitRefused,
			"not_found: the chat does not exist"},
		{"a token that is none", "Dialogs.List", ``, ClientFlags{Addr: s.HTTPURL(), Token: "hello"}, exitRefused, "unauthorized: "},
		{"nobody is there", "Dialogs.List", ``, stopped, exitError, "reach the server: dial tcp 127.0.0.1:1: connect: connection refused"},
		{
			"no server of ours",
			"Dialogs.List",
			``,
			s.userFlags("ann", "http://"+s.InternalPort.Addr().String()),
			exitRefused,
			"unsupported: this path does not exist",
		},
		{"nobody calls", "Dialogs.List", ``, ClientFlags{Addr: s.HTTPURL()}, exitUsage, "specify a user: pass --as USER"},
		{"a typing error", "Messages.Sent", ``, stopped, exitUsage, "unknown method Messages.Sent; did you mean Messages.Send"},
		{"another case", "messages.send", ``, stopped, exitUsage, "did you mean Messages.Send"},
		{"no service", "Send", ``, stopped, exitUsage, "did you mean Mailbox.Send or Messages.Send"},
		{"a method of the server's own", "Dialogs.Joined", ``, stopped, exitUsage, "unknown method Dialogs.Joined"},
		{"nothing like it", "Xyzzy.Plugh", ``, stopped, exitUsage, "`kith call` to list all methods"},
		{"a field that is not there", "Messages.Send", `{"conversatio_id":7}`, stopped, exitUsage, `unknown field "conversatio_id"`},
		{"no JSON", "Messages.Send", `hello`, stopped, exitUsage, "invalid Messages.Send request: "},
		{"an unknown scheme", "Dialogs.List", ``, s.userFlags("ann", "ftp://127.0.0.1"), exitUsage, "the scheme must be http"},
		{"no address", "Dialogs.List", ``, s.userFlags("ann", "http://"), exitUsage, "use a URL such as"},
	} {
		var out bytes.Buffer
		cmd := CallCmd{ClientFlags: c.flags, Method: c.method, Request: c.request, Timeout: servertest.Timeout}
		err := cmd.Execute(nil, &out)
		if err == nil || ExitCode(err) != c.code || !strings.Contains(err.Error(), c.want) || out.Len() > 0 {
			t.Errorf("%s: %v (exit code %d), printed %q, want %d and %q", c.name, err, ExitCode(err), out.String(), c.code, c.want)
		}
	}
}

// Without an explicit request_id, each call gets a new one, so identical calls are not deduplicated.
func TestCall_AddsRequestID(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	create := func(request string, reply any) {
		var out bytes.Buffer
		c := CallCmd{ClientFlags: s.userFlags("ann", s.HTTPURL()), Method: "Groups.Create", Request: request, JSON: true, Timeout: servertest.Timeout}
		must(t, c.Execute(nil, &out))
		must(t, json.Unmarshal(out.Bytes(), reply))
	}
	var one, two, same, again struct {
		ID uint64 `json:"conversation_id"`
	}
	create(`{"name":"a"}`, &one)
	create(`{"name":"a"}`, &two)
	create(`{"name":"a","request_id":"x"}`, &same)
	create(`{"name":"a","requestId":"x"}`, &again)
	if one.ID == two.ID || same.ID != again.ID {
		t.Errorf("groups %d and %d are to differ, %d and %d to be one", one.ID, two.ID, same.ID, again.ID)
	}
}

func TestCall_ListsMethods(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		method string
		json   bool
		want   []string
		not    string
	}{
		{"", false, []string{"Messages.Send ", "{conversation_id, request_id, content", "Groups.Create "}, "Dialogs.Joined"},
		{"messages.", false, []string{"Messages.Send   command on a conversation", "    content              Content",
			"        text                 Text (one of type)",
			"Messages.History   query on a conversation"}, "Groups."},
		{"Groups.", true, []string{`{"methods":[{"name":"Groups.`, `"path":"/v1/Groups.Create","kind":"command"`}, "Messages."},
	} {
		var out bytes.Buffer
		must(t, (&CallCmd{Method: c.method, JSON: c.json}).Execute(nil, &out))
		for _, want := range c.want {
			if !strings.Contains(out.String(), want) {
				t.Errorf("kith call %s: %q is not in\n%s", c.method, want, out.String())
			}
		}
		if strings.Contains(out.String(), c.not) {
			t.Errorf("kith call %s: %q is in\n%s", c.method, c.not, out.String())
		}
	}
	if err := (&CallCmd{Method: "Message."}).Execute(nil, &bytes.Buffer{}); err == nil || ExitCode(err) != exitUsage {
		t.Errorf("a service that is not there: %v", err)
	}
}

func TestCall_UsesTokenFromEnvironment(t *testing.T) {
	// Not parallel: it sets the environment.
	s := startServer(t, t.TempDir())
	ann := s.userFlags("ann", s.HTTPURL())
	token, err := ann.token()
	must(t, err)
	t.Setenv(config.EnvToken, token)
	c := CallCmd{ClientFlags: ClientFlags{Addr: s.HTTPURL()}, Method: "Devices.List", JSON: true, Timeout: servertest.Timeout}
	var out bytes.Buffer
	must(t, c.Execute(nil, &out))
	if !strings.Contains(out.String(), `"device_id":"cli"`) {
		t.Errorf("printed %s", out.String())
	}
	if user, err := subject(token); err != nil || user != "ann" {
		t.Errorf("the token is of %q (%v), want ann", user, err)
	}
	if _, err := subject("a.b.c"); err == nil {
		t.Error("a.b.c is somebody's token")
	}
}

func TestCall_SendsNoTokenToPortOfStoppedServer(t *testing.T) {
	t.Parallel()
	var called atomic.Bool
	squatter := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { called.Store(true) }))
	defer squatter.Close()
	s := startServer(t, t.TempDir())
	flags := s.userFlags("ann", "")
	flags.Set = append(flags.Set, "listen.ws="+squatter.Listener.Addr().String(), "operator.socket="+filepath.Join(t.TempDir(), "stopped"))
	_, err := flags.call(t.Context(), "Dialogs.List", []byte("{}"))
	if called.Load() || err == nil || !strings.Contains(err.Error(), "no server is running") {
		t.Errorf("the port was called: %v; the error is %v", called.Load(), err)
	}
}

func TestCall_ReportsTimeout(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	c := CallCmd{ClientFlags: s.userFlags("ann", s.HTTPURL()), Method: "Dialogs.List", Timeout: time.Nanosecond}
	if err := c.Execute(nil, &bytes.Buffer{}); err == nil || !strings.Contains(err.Error(), "may still have succeeded") {
		t.Errorf("after a nanosecond: %v", err)
	}
}
