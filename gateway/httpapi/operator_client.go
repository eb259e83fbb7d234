package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"syscall"
)

// OperatorClient returns an HTTP client for the internal listener of a server on this machine. Every account can
// listen at its port while the server is down, so the port is only asked for the path of the operator's
// socket. Requests go there, if the kernel says that root, the caller or the owner of dataDir listens,
// and the server there confirms that the port is its own. So only root needs to know the data folder, which
// may otherwise be empty.
func OperatorClient(dataDir string) *http.Client {
	return &http.Client{Transport: operatorTransport{dataDir}}
}

type operatorTransport struct{ dataDir string }

// byAddress does not keep connections open: a command sends only one request, and an open
// connection could delay the shutdown of the server.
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
		return nil, errors.Join(fmt.Errorf("what listens at %s runs as user %d, who does not own the data folder; "+
			"if it is your server, name its configuration with --config, or run this as that user", address, uid), c.Close())
	}
	return c, nil
}

// socketAt returns the path of the socket that the port at an address names.
func socketAt(ctx context.Context, address string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/metrics", nil)
	if err != nil {
		return "", err
	}
	r.Host = "localhost" // The socket checks the real name, and says what is wrong with it.
	resp, err := byAddress.RoundTrip(r)
	if err != nil {
		return "", err
	}
	_ = resp.Body.Close() // Only the header matters.
	if socket := resp.Header.Get(socketHeader); socket != "" {
		return socket, nil
	}
	return "", fmt.Errorf("what listens at %s is not the internal listener of a server", address)
}

// CheckSocket returns an error if no server listens at an operator's socket.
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
