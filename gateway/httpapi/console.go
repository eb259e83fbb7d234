package httpapi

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

	"kith/actors/entity"
)

// An operator gets a link at their socket. The page that it opens trades it for a session, which has two
// halves. One is a cookie, which no script can read. But browsers send cookies to every port of a host, also
// to the server of another user of the machine. So the page keeps the other half, and sends it in a header.

const (
	// ConsolePath is where the console is, at the internal address.
	ConsolePath = "/console/"
	sessionPath = ConsolePath + "session"
	// consoleHeader has the key of a link, or the page's half of a session.
	consoleHeader = "Kith-Console"

	// linkTTL is long enough to open a tunnel, and sessionTTL is a working day.
	linkTTL, sessionTTL = 5 * time.Minute, 12 * time.Hour
	// maxConsoleSessions bounds links and sessions together. The oldest one ends first.
	maxConsoleSessions = 64
)

// A Console is the page for operators.
type Console struct {
	Files    fs.FS                     // nil: there is none
	Handlers map[string]ConsoleHandler // by their path below /admin/
	Now      func() time.Time
}

// ConsoleHandler serves a POST endpoint of the console. The endpoint is also available on the
// operator socket.
type ConsoleHandler func(operator string, body []byte) (any, error)

// JSONHandler returns a ConsoleHandler whose body is a Req in JSON.
func JSONHandler[Req, Resp any](answer func(operator string, req Req) (Resp, error)) ConsoleHandler {
	return func(operator string, body []byte) (any, error) {
		var req Req
		if decodeStrictly(body, &req) != nil {
			return nil, entity.Errorf(entity.Invalid, "the body must be like %s", strings.TrimSpace(string(page(new(Req)))))
		}
		return answer(operator, req)
	}
}

// A ConsoleRequest is the body of POST /admin/console.
type ConsoleRequest struct {
	Sudo    string `json:"sudo"`     // who has become root, by their own account
	SignOut bool   `json:"sign_out"` // end all links and sessions instead
}

// A ConsoleLink is the response of POST /admin/console.
type ConsoleLink struct {
	Path  string    `json:"path,omitempty"`
	Until time.Time `json:"until,omitzero"`
}

// Sudo returns how an operator is recorded who may have become root.
func Sudo(operator, before string) string {
	if before == "" {
		return operator
	}
	return operator + " (sudo: " + before + ")"
}

func isConsole(path string) bool { return strings.HasPrefix(path+"/", ConsolePath) }

func (i *InternalServer) addConsole() error {
	c := i.deps.Console
	if i.sessions.now = c.Now; c.Files == nil {
		return nil
	}
	for name, q := range c.Handlers {
		i.acts[adminPath+name] = action{verb: fasthttp.MethodPost, by: q, console: true}
	}
	i.acts[adminPath+"console"] = action{verb: fasthttp.MethodPost, by: JSONHandler(i.sessions.issue)}
	return walkPage(c.Files, func(name string, file func(*exchange) *problem) {
		serve := func(ctx *fasthttp.RequestCtx) { file(&exchange{ctx: ctx}) }
		i.pages[ConsolePath+name], i.pages[strings.TrimSuffix(ConsolePath+name, "/")] = serve, serve
	})
}

// consoleSession is a console sign-in link and, once the link is redeemed, its session.
type consoleSession struct {
	operator          string
	key, cookie, half string // the last two are empty until the link is used
	until             time.Time
}

// consoleSessions stores console sessions in memory, so a restart ends them.
type consoleSessions struct {
	now func() time.Time

	mu  sync.Mutex // guards all, and what it points to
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

// serve begins a session with POST, and ends it with DELETE.
func (ps *consoleSessions) serve(ctx *fasthttp.RequestCtx) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	switch {
	case ctx.IsPost():
		if refused := ps.redeem(ctx); refused != nil {
			refused.write(ctx)
		}
	case ctx.IsDelete():
		if p := ps.session(ctx); p != nil {
			p.until = time.Time{}
		}
		setConsoleCookie(ctx, "", -time.Second)
		sendJSON(ctx, page(struct{}{}))
	default:
		p := unsupported(fasthttp.StatusMethodNotAllowed, "only POST and DELETE are allowed here")
		p.allow = "POST, DELETE"
		p.write(ctx)
	}
}

// redeem uses a link. One that comes twice or from elsewhere was seen by somebody else, so it ends, with
// its session. ps.mu is held.
func (ps *consoleSessions) redeem(ctx *fasthttp.RequestCtx) *problem {
	p := ps.find(func(p *consoleSession) bool { return same(p.key, ctx.Request.Header.Peek(consoleHeader)) })
	switch {
	case p == nil:
		return refuse(entity.Unauthorized, "this link is not valid any more")
	case !isLocal(ctx):
		p.until = time.Time{}
		return refuse(entity.Denied, "a link works only on the server's machine, or through an SSH tunnel to it")
	case p.cookie != "":
		p.until = time.Time{}
		return refuse(entity.Unauthorized, "this link was used before; whoever used it is signed out now")
	}
	p.cookie, p.half, p.until = rand.Text(), rand.Text(), ps.now().Add(sessionTTL)
	setConsoleCookie(ctx, p.cookie, sessionTTL)
	sendJSON(ctx, page(map[string]string{"session": p.half}))
	return nil
}

// operator returns the operator whose session a request has.
func (ps *consoleSessions) operator(ctx *fasthttp.RequestCtx) (string, *problem) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if p := ps.session(ctx); p != nil && isLocal(ctx) {
		return p.operator, nil
	}
	return "", refuse(entity.Unauthorized, "you are not signed in; a session ends after %.0f hours, and when the server restarts", sessionTTL.Hours())
}

func (ps *consoleSessions) session(ctx *fasthttp.RequestCtx) *consoleSession {
	h := &ctx.Request.Header
	return ps.find(func(p *consoleSession) bool {
		return same(p.cookie, h.Cookie(consoleCookie(ctx))) && same(p.half, h.Peek(consoleHeader))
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

// isLocal reports whether a request was made on this machine, and not passed on by a proxy.
func isLocal(ctx *fasthttp.RequestCtx) bool {
	passedOn := slices.ContainsFunc([]string{"Forwarded", "X-Forwarded-For", "X-Real-Ip"}, func(name string) bool { return len(ctx.Request.Header.Peek(name)) > 0 })
	return !passedOn && (ctx.RemoteIP().IsLoopback() || ctx.RemoteIP().Equal(ctx.LocalIP()))
}

// consoleCookie returns a name that depends on the port, so that tunnels to several servers can be open.
func consoleCookie(ctx *fasthttp.RequestCtx) string {
	return fmt.Sprintf("kith_console_%.4x", sha256.Sum256(ctx.Host()))
}

func setConsoleCookie(ctx *fasthttp.RequestCtx, value string, life time.Duration) {
	c := http.Cookie{Name: consoleCookie(ctx), Value: value, Path: "/", MaxAge: int(life.Seconds()), HttpOnly: true, SameSite: http.SameSiteStrictMode}
	ctx.Response.Header.Set(fasthttp.HeaderSetCookie, c.String())
}
