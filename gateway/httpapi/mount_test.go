package httpapi_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"kith.example/gateway/auth"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/httpapi/httpapitest"
)

// echo returns a route that responds with its pattern, its wildcards a and b, the caller and the body.
func echo(path string) httpapi.Route {
	return httpapi.Route{Path: path, Name: "echo", Serve: func(x *httpapi.Exchange) *httpapi.Problem {
		if string(x.Body) == "panic" {
			panic("requested")
		}
		x.Ctx.SetBodyString(strings.Join(strings.Fields(fmt.Sprintln(path, x.PathValue("a"), x.PathValue("b"), x.Caller.User, string(x.Body))), " "))
		return nil
	}}
}

func serve(t *testing.T, routes ...httpapi.Route) *httpapitest.Server {
	t.Helper()
	return httpapitest.Start(t, func(h *httpapi.Server) error { return h.Mount(routes...) })
}

// wantResponse checks that the status and the body, separated by a space, start with want.
func wantResponse(t *testing.T, resp *http.Response, want string) {
	t.Helper()
	body, err := io.ReadAll(resp.Body)
	if got := fmt.Sprintf("%d %s", resp.StatusCode, body); err != nil || !strings.HasPrefix(got, want) {
		t.Errorf("%s: got %s (%v), want %s", resp.Request.URL.Path, got, err, want)
	}
}

func TestMount_MostSpecificRouteWins(t *testing.T) {
	t.Parallel()
	routes := []httpapi.Route{
		echo("/{a}/{app}/{b...}"), echo("/{a}/{app}/users/{b}"), echo("/bot{a}/{b}"), echo("/file/bot{a}/{b...}"),
		echo("/t/{a...}"), echo("/t/{a}"), echo("/t/x"),
	}
	for range 2 {
		slices.Reverse(routes)
		s := serve(t, routes...)
		for path, want := range map[string]string{
			"/bot1:x/getMe":           "200 /bot{a}/{b} 1:x getMe",
			"/file/bot1:x/a/b.jpg":    "200 /file/bot{a}/{b...} 1:x a/b.jpg",
			"/botany/app/users":       "200 /{a}/{app}/{b...} botany users",
			"/tea/app/users/a%2Fb":    "200 /{a}/{app}/users/{b} tea a%2Fb",
			"/tea/app/users/ann/mute": "200 /{a}/{app}/{b...} tea users/ann/mute",
			"/t/1/2":                  "200 /t/{a...} 1/2",
			"/t/xy":                   "200 /t/{a} xy",
			"/t/x":                    "200 /t/x",
			"/t":                      "404",
			"/%74/x":                  "404",
			"/v1/Messages.Send":       "405",
		} {
			wantResponse(t, s.Do(t, http.MethodGet, path, ""), want)
		}
	}
}

func TestMount_RejectsInvalidRoutes(t *testing.T) {
	t.Parallel()
	s := serve(t, echo("/x/{a}"))
	unknown, open := echo("/y"), echo("/y")
	unknown.Rules, open.Rules = "No.Such", "SignIn.Finish"
	for _, r := range []httpapi.Route{
		echo("/x/{b}"), echo("/v1/Messages.Send"), echo("y"), echo("/{a}b"), echo("/{a...}/b"), echo("/{}"), {Path: "/y"}, unknown, open,
	} {
		if err := s.Mount(echo("/valid"), r); err == nil || !strings.HasPrefix(err.Error(), "mount "+r.Path+": ") {
			t.Errorf("Mount(%s) = %v, want an error that names the path", r.Path, err)
		}
	}
	wantResponse(t, s.Do(t, http.MethodGet, "/valid", ""), "404")
	if err := s.Mount(echo("/valid")); err != nil {
		t.Fatal(err)
	}
	wantResponse(t, s.Do(t, http.MethodGet, "/valid", ""), "200")
}

func TestMount_RulesRequireSignedInDevice(t *testing.T) {
	t.Parallel()
	r := echo("/x")
	r.Rules = "Messages.History"
	s := serve(t, r)
	wantResponse(t, s.Do(t, http.MethodGet, "/x", ""), "401")
	wantResponse(t, s.Do(t, http.MethodGet, "/x", "", "Authorization", "Bearer ann"), "200 /x ann")
	s.SignOut()
	wantResponse(t, s.Do(t, http.MethodGet, "/x", "", "Authorization", "Bearer ann"), "401")
}

func TestMount_OwnAuthenticationAndErrorFormat(t *testing.T) {
	t.Parallel()
	r := echo("/bot{token}/{a}")
	r.Methods = []string{http.MethodPost}
	r.MaxBodyBytes = 8
	r.WriteError = func(x *httpapi.Exchange, p *httpapi.Problem) { x.Ctx.SetBodyString("failed: " + p.Reason) }
	r.Middleware = func(next httpapi.HandlerFunc) httpapi.HandlerFunc {
		return func(x *httpapi.Exchange) *httpapi.Problem {
			if x.PathValue("token") != "secret" {
				return httpapi.ProblemOf(auth.ErrTokenRequired)
			}
			x.Caller = httpapitest.Caller("quiz")
			return next(x)
		}
	}
	s := serve(t, r)
	const path = "/botsecret/send"
	wantResponse(t, s.Do(t, http.MethodPost, "/botwrong/send", "a long body"), "401 failed: token_required")
	wantResponse(t, s.Do(t, http.MethodPost, path, "a long body"), "413 failed: body_too_large")
	wantResponse(t, s.Do(t, http.MethodGet, path, ""), "405 failed: http_method_not_allowed")
	wantResponse(t, s.Do(t, http.MethodPost, path, "panic"), "500 failed: internal")
	for range httpapitest.Burst - 1 {
		wantResponse(t, s.Do(t, http.MethodPost, path, "hi"), "200 /bot{token}/{a} send quiz hi")
	}
	wantResponse(t, s.Do(t, http.MethodPost, path, "hi"), "429 failed: http_rate_limited")
}
