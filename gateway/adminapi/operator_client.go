package adminapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"syscall"
)

// OperatorClient returns an HTTP client for a local server's operator endpoints.
//
// Any local user could bind the server's port while the server is down, so the client uses the port only
// to discover the operator socket. It sends requests to that socket only if the listening process runs as
// root, the caller or the owner of dataDir. The server then confirms that it owns the port. dataDir may be
// empty unless the caller is root.
func OperatorClient(dataDir string) *http.Client {
	return &http.Client{Transport: operatorTransport{dataDir}}
}

// SocketClient returns a client that sends every request to the operator socket at path.
func SocketClient(path string) *http.Client {
	return &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(context.Context, string, string) (net.Conn, error) { return dialOperator(path) },
	}}
}

type operatorTransport struct{ dataDir string }

// byAddress is the transport for socket discovery. Keep-alives are disabled because a command sends only
// one request, and an open connection could delay server shutdown.
var byAddress = &http.Transport{DisableKeepAlives: true}

func (t operatorTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	bySocket := &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(ctx context.Context, _, address string) (net.Conn, error) { return t.dial(ctx, address) },
	}
	r = r.Clone(r.Context())
	r.Header.Set(portHeader, r.URL.Host)
	return bySocket.RoundTrip(r)
}

func (t operatorTransport) dial(ctx context.Context, address string) (net.Conn, error) {
	socket, err := socketAt(ctx, address)
	if err != nil {
		return nil, err
	}
	c, err := dialOperator(socket)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return nil, fmt.Errorf("only root and the user who runs the server may do this: %w", err)
	case err != nil:
		return nil, err
	}
	if uid, known := peerOf(c.(*net.UnixConn)); known && uid != 0 && uid != os.Geteuid() && !owns(uid, t.dataDir) {
		return nil, errors.Join(fmt.Errorf("the process listening on %s runs as user %d, who does not own the data directory; "+
			"if it is your server, pass its configuration with --config, or run this command as that user", address, uid), c.Close())
	}
	return c, nil
}

// socketAt asks the internal listener at address for the operator socket's path.
func socketAt(ctx context.Context, address string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/metrics", nil)
	if err != nil {
		return "", err
	}
	r.Host = "localhost" // The real host name is validated later, on the socket.
	resp, err := byAddress.RoundTrip(r)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if socket := resp.Header.Get(socketHeader); socket != "" {
		return socket, nil
	}
	if resp.StatusCode == http.StatusServiceUnavailable {
		return "", fmt.Errorf("the server has not started; http://%s/readyz shows what it is waiting for", address)
	}
	var problem struct{ Reason string }
	if json.NewDecoder(io.LimitReader(resp.Body, internalBodyBytes)).Decode(&problem) == nil && problem.Reason == errNotOnGateway.Reason {
		return "", fmt.Errorf("%s is a gateway; run this command on a node", address)
	}
	return "", fmt.Errorf("the process listening on %s is not the internal listener of a Kith server", address)
}

// CheckSocket returns an error if no server is listening on the given operator socket.
func CheckSocket(socket string) error {
	c, err := dialOperator(socket)
	if err != nil {
		return err
	}
	return c.Close()
}

func owns(uid int, path string) bool {
	info, err := os.Stat(path)
	return err == nil && int(info.Sys().(*syscall.Stat_t).Uid) == uid
}
