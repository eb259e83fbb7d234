package adminapi

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/valyala/fasthttp"

	"kith.example/gateway/httpapi"
)

// To sign in to the console, an operator requests a link over the operator socket. The page exchanges the
// link for a session that consists of two secrets. The first is an HttpOnly cookie. Browsers send cookies
// to every port of a host, including other local users' servers, so the page also stores a second secret
// and sends it in a header.

const (
	// ConsolePath is the console's path on the internal listener.
	ConsolePath = "/console/"
	sessionPath = ConsolePath + "session"
	// consoleHeader carries a sign-in link's key, or the session secret stored by the page.
	consoleHeader = "Kith-Console"

	// linkTTL leaves time to open an SSH tunnel. sessionTTL covers a workday.
	linkTTL, sessionTTL = 5 * time.Minute, 12 * time.Hour
	// maxConsoleSessions limits the total number of links and sessions. The oldest is evicted first.
	maxConsoleSessions = 64
)

// A Console configures the operator's web console.
type Console struct {
	Files    fs.FS                     // nil disables the console
	Handlers map[string]ConsoleHandler // keyed by path relative to /admin/
	Now      func() time.Time
}

// ConsoleHandler serves a POST endpoint of the console. The endpoint is also available on the
// operator socket.
type ConsoleHandler func(operator string, body []byte) (any, error)

// JSONHandler returns a ConsoleHandler that decodes a JSON body into Req and calls answer.
func JSONHandler[Req, Resp any](answer func(operator string, req Req) (Resp, error)) ConsoleHandler {
	return func(operator string, body []byte) (any, error) {
		var req Req
		if decodeStrictly(body, &req) != nil {
			return nil, errInvalidAdminBody.With(strings.TrimSpace(string(page(new(Req)))))
		}
		return answer(operator, req)
	}
}

// A ConsoleRequest is the body of POST /admin/console.
type ConsoleRequest struct {
	Sudo    string `json:"sudo"`     // the user who ran sudo, as reported by the client
	SignOut bool   `json:"sign_out"` // revoke all links and sessions instead of issuing a link
}

// A ConsoleLink is the response of POST /admin/console.
type ConsoleLink struct {
	Path  string    `json:"path,omitempty"`
	Until time.Time `json:"until,omitzero"`
}

// Sudo formats an operator's name for the audit log. before is the user who ran sudo, if any.
func Sudo(operator, before string) string {
	if before == "" {
		return operator
	}
	return operator + " (sudo: " + before + ")"
}

func isConsole(path string) bool { return strings.HasPrefix(path+"/", ConsolePath) }

func (i *InternalServer) addConsole() error {
	c := i.deps.Console
	i.sessions.now = c.Now
	if c.Files == nil {
		return nil
	}
	for name, q := range c.Handlers {
		i.acts[adminPath+name] = action{verb: fasthttp.MethodPost, by: q, console: true}
	}
	i.acts[adminPath+"console"] = action{verb: fasthttp.MethodPost, by: JSONHandler(i.sessions.issue)}
	return httpapi.WalkPage(c.Files, func(name string, file func(*httpapi.Exchange) *httpapi.Problem) {
		serve := func(ctx *fasthttp.RequestCtx) { file(&httpapi.Exchange{Ctx: ctx}) }
		i.pages[ConsolePath+name] = serve
		i.pages[strings.TrimSuffix(ConsolePath+name, "/")] = serve
	})
}

// consoleSession is a console sign-in link and, once the link is redeemed, its session.
type consoleSession struct {
	operator                string
	key, cookie, pageSecret string // cookie and half are empty until the link is redeemed
	until                   time.Time
}

// consoleSessions stores console sessions in memory, so they do not survive a restart.
type consoleSessions struct {
	now func() time.Time

	mu  sync.Mutex // guards the slice below and its elements
	all []*consoleSession
}

func (ps *consoleSessions) issue(operator string, req ConsoleRequest) (ConsoleLink, error) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if req.SignOut {
		ps.all = nil
		return ConsoleLink{}, nil
	}
	p := &consoleSession{operator: Sudo(operator, req.Sudo), key: rand.Text(), until: ps.now().Add(linkTTL)}
	ps.all = append(ps.all[max(0, len(ps.all)-maxConsoleSessions+1):], p)
	return ConsoleLink{ConsolePath + "#key=" + p.key, p.until.UTC()}, nil
}

// serve handles sign-in (POST) and sign-out (DELETE).
func (ps *consoleSessions) serve(ctx *fasthttp.RequestCtx) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	switch {
	case ctx.IsPost():
		if refused := ps.redeem(ctx); refused != nil {
			refused.Write(ctx)
		}
	case ctx.IsDelete():
		if p := ps.session(ctx); p != nil {
			p.until = time.Time{}
		}
		setConsoleCookie(ctx, "", -time.Second)
		sendJSON(ctx, page(struct{}{}))
	default:
		httpapi.MethodNotAllowed("POST and DELETE", "POST, DELETE").Write(ctx)
	}
}

// redeem exchanges a link for a session. A link that is reused or sent from another machine is assumed to
// have leaked, and is revoked along with its session. The caller holds mu.
func (ps *consoleSessions) redeem(ctx *fasthttp.RequestCtx) *httpapi.Problem {
	p := ps.find(func(p *consoleSession) bool { return same(p.key, ctx.Request.Header.Peek(consoleHeader)) })
	switch {
	case p == nil:
		return httpapi.ProblemOf(errConsoleLinkExpired)
	case !isLocal(ctx):
		p.until = time.Time{}
		return httpapi.ProblemOf(errConsoleLinkNotLocal)
	case p.cookie != "":
		p.until = time.Time{}
		return httpapi.ProblemOf(errConsoleLinkReused)
	}
	p.cookie = rand.Text()
	p.pageSecret = rand.Text()
	p.until = ps.now().Add(sessionTTL)
	setConsoleCookie(ctx, p.cookie, sessionTTL)
	sendJSON(ctx, page(map[string]string{"session": p.pageSecret}))
	return nil
}

// operator authenticates a console request and returns the operator's name.
func (ps *consoleSessions) operator(ctx *fasthttp.RequestCtx) (string, *httpapi.Problem) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if p := ps.session(ctx); p != nil && isLocal(ctx) {
		return p.operator, nil
	}
	return "", httpapi.ProblemOf(errConsoleSessionRequired.With(sessionTTL.Hours()))
}

func (ps *consoleSessions) session(ctx *fasthttp.RequestCtx) *consoleSession {
	h := &ctx.Request.Header
	return ps.find(func(p *consoleSession) bool {
		return same(p.cookie, h.Cookie(consoleCookie(ctx))) && same(p.pageSecret, h.Peek(consoleHeader))
	})
}

func (ps *consoleSessions) find(is func(*consoleSession) bool) *consoleSession {
	if i := slices.IndexFunc(ps.all, is); i >= 0 && ps.now().Before(ps.all[i].until) {
		return ps.all[i]
	}
	return nil
}

func same(secret string, sent []byte) bool {
	return secret != "" && subtle.ConstantTimeCompare([]byte(secret), sent) == 1
}

// isLocal reports whether a request came directly from this machine, without a proxy.
func isLocal(ctx *fasthttp.RequestCtx) bool {
	passedOn := slices.ContainsFunc([]string{"Forwarded", "X-Forwarded-For", "X-Real-Ip"}, func(name string) bool {
		return len(ctx.Request.Header.Peek(name)) > 0
	})
	return !passedOn && (ctx.RemoteIP().IsLoopback() || ctx.RemoteIP().Equal(ctx.LocalIP()))
}

// consoleCookie returns the session cookie's name. It depends on the host and port, so that tunnels to
// different servers do not overwrite each other's cookies.
func consoleCookie(ctx *fasthttp.RequestCtx) string {
	return fmt.Sprintf("kith_console_%.4x", sha256.Sum256(ctx.Host()))
}

func setConsoleCookie(ctx *fasthttp.RequestCtx, value string, life time.Duration) {
	c := http.Cookie{Name: consoleCookie(ctx), Value: value, Path: "/", MaxAge: int(life.Seconds()), HttpOnly: true, SameSite: http.SameSiteStrictMode}
	ctx.Response.Header.Set(fasthttp.HeaderSetCookie, c.String())
}
