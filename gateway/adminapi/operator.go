package adminapi

import (
	"crypto/subtle"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/valyala/fasthttp"

	"kith.example/gateway/auth"
	"kith.example/gateway/httpapi"
)

// operatorConns is the share of InternalConns reserved for the Unix socket, so that other clients cannot
// lock the operator out.
const operatorConns = 16

// socketHeader is the response header that advertises the operator socket's path. The path is not secret,
// because the kernel controls access to the socket.
const socketHeader = "Kith-Socket"

// portHeader carries the TCP address from which a CLI command learned the socket's path.
const portHeader = "Kith-Port"

// DataDirHeader carries the data directory that a CLI command targets, as a percent-encoded absolute path.
// A server that uses a different directory responds with 421 Misdirected Request (RFC 9110 §15.5.20).
// Commands find the server by address, so one meant for a test copy could otherwise erase a user in production.
const DataDirHeader = "Kith-Data-Dir"

// maxSocketPath is the maximum portable length of a Unix socket path, in bytes.
const maxSocketPath = 103

// An operatorSocket is a Unix socket that accepts only root and the user who runs this
// process.
type operatorSocket struct {
	*net.UnixListener
	path string
}

// ListenOperator creates the operator socket at path, replacing any stale socket left by a killed process.
func ListenOperator(path string) (net.Listener, error) {
	err := removeStale(path)
	if err != nil {
		return nil, err
	}
	s := operatorSocket{path: path}
	err = withSocket(path, func(near string) error {
		s.UnixListener, err = net.ListenUnix("unix", &net.UnixAddr{Name: near, Net: "unix"})
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("create socket %s: %w", path, err)
	}
	s.SetUnlinkOnClose(false) // Unlinking would use withSocket's temporary path.
	return s, nil
}

// removeStale removes a socket on which no process listens.
func removeStale(path string) error {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.Mode()&fs.ModeSocket == 0:
		return fmt.Errorf("%s exists and is not a socket; remove it", path)
	}
	c, err := dialOperator(path)
	if err == nil {
		return errors.Join(fmt.Errorf("another server is listening on %s", path), c.Close())
	}
	if !errors.Is(err, syscall.ECONNREFUSED) {
		return err
	}
	return os.Remove(path)
}

func dialOperator(path string) (c net.Conn, err error) {
	err = withSocket(path, func(near string) error {
		c, err = net.Dial("unix", near)
		return err
	})
	return c, err
}

// withSocket calls use with an equivalent of path that fits in a socket address. It shortens long paths
// through /proc/self/fd.
func withSocket(path string, use func(string) error) error {
	if len(path) <= maxSocketPath {
		return use(path)
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(use(fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), filepath.Base(path))), dir.Close())
}

// Addr returns the path that ListenOperator was called with.
func (s operatorSocket) Addr() net.Addr { return &net.UnixAddr{Name: s.path, Net: "unix"} }

// Accept returns the next connection from root or the server's own user. It closes connections from other
// users.
func (s operatorSocket) Accept() (net.Conn, error) {
	for {
		c, err := s.AcceptUnix()
		if err != nil {
			return nil, err
		}
		if uid, known := peerOf(c); !known || uid == 0 || uid == os.Geteuid() {
			return c, nil
		}
		_ = c.Close() // Nothing was written.
	}
}

// operatorOf returns the OS user who sent a request over the operator socket.
func operatorOf(ctx *fasthttp.RequestCtx) string {
	socket, ok := httpapi.AcceptedConn(ctx).(*net.UnixConn)
	if !ok {
		return ""
	}
	uid, _ := peerOf(socket)
	if account, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		return account.Username
	}
	return "uid " + strconv.Itoa(uid)
}

// Close closes the socket and removes its file.
func (s operatorSocket) Close() error {
	if err := s.UnixListener.Close(); err != nil {
		return err
	}
	return os.Remove(s.path)
}

// wrongPort reports whether the client learned this socket's path from a TCP port that does not belong to
// this server.
func (i *InternalServer) wrongPort(ctx *fasthttp.RequestCtx) bool {
	via := string(ctx.Request.Header.Peek(portHeader))
	mine := i.port.Load()
	if via == "" {
		return false
	}
	host, port, _ := net.SplitHostPort(via) // On error, port is empty and does not match.
	ip := net.ParseIP(host)
	return mine == nil || port != strconv.Itoa(mine.Port) || ip != nil && !mine.IP.IsUnspecified() && !ip.Equal(mine.IP)
}

// refuseOtherDataDir rejects a command that targets a different data directory. It compares with
// os.SameFile, so symbolic links and relative paths match.
func (i *InternalServer) refuseOtherDataDir(ctx *fasthttp.RequestCtx) *httpapi.Problem {
	header := string(ctx.Request.Header.Peek(DataDirHeader))
	if header == "" {
		return nil
	}
	named, _ := url.PathUnescape(header) // Any error in these calls makes SameFile return false.
	own, _ := filepath.Abs(i.deps.DataDir)
	namedDir, _ := os.Stat(named)
	ownDir, _ := os.Stat(own)
	if os.SameFile(namedDir, ownDir) {
		return nil
	}
	return httpapi.NewProblem(fasthttp.StatusMisdirectedRequest, errDataDirMismatch.With(string(ctx.Host()), own, named))
}

// operatorOnly rejects TCP requests for endpoints that require the operator socket. The health and version
// endpoints are public, and /metrics is allowed with the metrics token.
func (i *InternalServer) operatorOnly(ctx *fasthttp.RequestCtx, path string) *httpapi.Problem {
	var p *httpapi.Problem
	switch path {
	case "/healthz", "/readyz", "/version":
		return nil
	case "/metrics":
		if i.hasMetricsToken(ctx) {
			return nil
		}
		p = httpapi.ProblemOf(errMetricsTokenRequired.With(i.deps.Socket))
	default:
		p = httpapi.ProblemOf(errOperatorSocketRequired.With(i.deps.Socket, path))
	}
	if i.deps.Admin == nil {
		return httpapi.ProblemOf(errNotOnGateway)
	}
	ctx.Response.Header.Set(socketHeader, i.deps.Socket)
	return p
}

// hasMetricsToken reports whether a request carries the metrics token. It rereads the token file on every
// scrape, so rotation takes effect immediately.
func (i *InternalServer) hasMetricsToken(ctx *fasthttp.RequestCtx) bool {
	const scheme = "Bearer "
	field := string(ctx.Request.Header.Peek(fasthttp.HeaderAuthorization))
	if i.deps.MetricsTokenFile == "" || len(field) < len(scheme) || !strings.EqualFold(field[:len(scheme)], scheme) {
		return false
	}
	token, err := auth.ReadSecret(i.deps.MetricsTokenFile)
	if err != nil {
		i.deps.Log.Warn("cannot read metrics token", "error", err)
		return false
	}
	return subtle.ConstantTimeCompare(token, []byte(strings.TrimSpace(field[len(scheme):]))) == 1
}

// refuseCrossSite rejects browser requests initiated by other sites. It checks Origin and Sec-Fetch-Site
// to prevent CSRF, and Host to prevent DNS rebinding.
func (i *InternalServer) refuseCrossSite(ctx *fasthttp.RequestCtx) *httpapi.Problem {
	h := &ctx.Request.Header
	host := string(ctx.Host())
	origin := string(h.Peek(fasthttp.HeaderOrigin))
	site := string(h.Peek("Sec-Fetch-Site"))
	name := host
	if n, _, err := net.SplitHostPort(host); err == nil {
		name = n
	}
	named := name == "" || net.ParseIP(strings.Trim(name, "[]")) != nil ||
		slices.ContainsFunc(append([]string{"localhost"}, i.deps.Names...), func(own string) bool { return strings.EqualFold(own, name) })
	switch {
	case !named:
		return httpapi.ProblemOf(errHostNotAllowed.With(name))
	case origin != "" && !strings.EqualFold(origin, "http://"+host), site != "" && site != "none" && site != "same-origin":
		return httpapi.ProblemOf(errCrossSiteRequest)
	}
	return nil
}
