package cluster

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"kith/actors/entity"
)

// All members share one TLS key and accept only that key. Certificate authorities, hostnames and expiry
// dates are not checked, so a node with a wrong clock or a new address can still connect. Separate keys
// would add little, because every member has the entire store.

// transport makes authenticated requests to other nodes.
type transport struct {
	cluster, id uint64 // zero until the node has joined
	addr        string // this node's advertised address
	pin         [sha256.Size]byte
	own         []tls.Certificate // empty while joining with an invitation

	rpcs, streams *http.Client
}

const (
	// connectTimeout is the timeout for dialing, for the TLS handshake, and for a stream's headers.
	connectTimeout = 3 * time.Second
	// stallTimeout is how long data on a stream may remain unacknowledged before the stream is closed and
	// redialed.
	stallTimeout = 3 * time.Second
	// maxFrameBytes limits the size of a stream frame. A frame must fit the rows and events of one group
	// commit.
	maxFrameBytes = 256 << 20
	// maxRPCBytes limits the size of a JSON request or response.
	maxRPCBytes = 64 << 20
)

// HTTP headers used between members.
const (
	clusterField, fromField, toField, addrField = "Kith-Cluster", "Kith-From", "Kith-To", "Kith-Address"
	indexField                                  = "Kith-Index"
)

var errWrongKey = errors.New("cluster key mismatch: the node belongs to another cluster or uses a different cluster.secret_file")

// newTransport returns a transport with the cluster's key.
func newTransport(seed []byte) (*transport, error) {
	key := ed25519.NewKeyFromSeed(seed)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: ownFormat}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("create the cluster certificate: %w", err)
	}
	return pinnedTransport(pinOf(key), tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}), nil
}

func pinOf(key ed25519.PrivateKey) [sha256.Size]byte {
	return sha256.Sum256(key.Public().(ed25519.PublicKey))
}

// pinnedTransport returns a transport that connects only to nodes whose public key hashes to pin.
func pinnedTransport(pin [sha256.Size]byte, own ...tls.Certificate) *transport {
	l := &transport{pin: pin, own: own}
	client := func(dialer *net.Dialer) *http.Client {
		dialer.Timeout, dialer.KeepAliveConfig = connectTimeout, net.KeepAliveConfig{Enable: true, Idle: stallTimeout, Interval: time.Second, Count: 5}
		return &http.Client{Transport: &http.Transport{
			DialContext: dialer.DialContext, TLSHandshakeTimeout: connectTimeout, IdleConnTimeout: time.Minute, DisableCompression: true, MaxIdleConnsPerHost: 8,
			TLSClientConfig: &tls.Config{
				MinVersion: tls.VersionTLS13, Certificates: own,
				InsecureSkipVerify: true, // VerifyConnection checks the pinned key instead.
				VerifyConnection: func(s tls.ConnectionState) error {
					if !l.isMember(&s) {
						return errWrongKey
					}
					if s.PeerCertificates[0].Subject.CommonName != ownFormat {
						return errStorageFormatMismatch
					}
					return nil
				},
			},
		}}
	}
	l.rpcs, l.streams = client(&net.Dialer{}), client(&net.Dialer{Control: setStallTimeout})
	return l
}

func setStallTimeout(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(stallTimeout.Milliseconds())) // On failure, stalls just take longer to detect.
	})
}

// isMember reports whether the peer presented a certificate with the cluster key.
func (l *transport) isMember(s *tls.ConnectionState) bool {
	if s == nil || len(s.PeerCertificates) == 0 {
		return false
	}
	key, ok := s.PeerCertificates[0].PublicKey.(ed25519.PublicKey)
	return ok && sha256.Sum256(key) == l.pin
}

func (l *transport) close() {
	l.rpcs.CloseIdleConnections()
	l.streams.CloseIdleConnections()
}

// address is the destination of a request. If id is not zero, any other member listening at addr rejects
// the request.
type address struct {
	id   uint64
	addr string
}

// remoteError is an error returned by another node.
type remoteError struct {
	status int
	why    entity.Error
}

func (r *remoteError) Error() string { return r.why.Msg }
func (r *remoteError) Unwrap() error { return &r.why }

func statusOf(err error) int {
	if r, ok := errors.AsType[*remoteError](err); ok {
		return r.status
	}
	return 0
}

// request sends a request to a peer, and converts an error response to a *remoteError. On success, the
// caller must close the response body.
func (l *transport) request(ctx context.Context, to address, method, path string, body io.Reader) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, "https://"+to.addr+path, body)
	if err != nil {
		return nil, err
	}
	for field, number := range map[string]uint64{clusterField: l.cluster, fromField: l.id, toField: to.id} {
		req.Header.Set(field, strconv.FormatUint(number, 10))
	}
	req.Header.Set(formatField, ownFormat)
	req.Header.Set(addrField, l.addr)
	client := l.rpcs
	if method == streamMethod {
		client, req.Header["Connection"], req.Header["Upgrade"] = l.streams, []string{"Upgrade"}, []string{streamProtocol}
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, errors.Unwrap(err) // Strip the URL, which may contain a file name.
	}
	if resp.StatusCode < http.StatusMultipleChoices {
		return resp, nil
	}
	defer resp.Body.Close() //nolint:errcheck // There is nothing to flush.
	refused := &remoteError{status: resp.StatusCode}
	if json.NewDecoder(io.LimitReader(resp.Body, maxRPCBytes)).Decode(&refused.why) != nil {
		refused.why = *errPeerBadStatus.With(resp.Status)
	}
	return nil, refused
}

// call sends a JSON request and decodes the response into answer.
func (l *transport) call(ctx context.Context, to address, path string, question, answer any) error {
	text, err := json.Marshal(question)
	if err != nil {
		return err
	}
	resp, err := l.request(ctx, to, http.MethodPost, path, bytes.NewReader(text))
	if err != nil {
		return err
	}
	return errors.Join(json.NewDecoder(io.LimitReader(resp.Body, maxRPCBytes)).Decode(answer), resp.Body.Close())
}

// refuse writes a JSON error response.
func refuse(w http.ResponseWriter, status int, err error) {
	why, ok := errors.AsType[*entity.Error](err)
	if !ok {
		why = errPeerFailed.With(err) // Only operators see this detail.
	}
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(why) // The peer detects a truncated response.
}

// jsonHandler adapts a function to an HTTP handler with a JSON request and response.
func jsonHandler[Req, Resp any](answer func(*http.Request, Req) (Resp, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var q Req
		if err := json.NewDecoder(io.LimitReader(r.Body, maxRPCBytes)).Decode(&q); err != nil {
			refuse(w, http.StatusBadRequest, errInvalidPeerRequest)
			return
		}
		switch a, err := answer(r, q); {
		case errors.Is(err, errNoLeader):
			refuse(w, http.StatusMisdirectedRequest, err)
		case err != nil:
			refuse(w, http.StatusUnprocessableEntity, err)
		default:
			_ = json.NewEncoder(w).Encode(a) // The peer detects a truncated response.
		}
	}
}

// A stream is an upgraded HTTP request. It carries frames from client to server, each prefixed with a
// 4-byte length.
const streamMethod, streamProtocol = "PATCH", "kith/1"

// openStream opens a stream and returns it with the response headers. The stream is closed when ctx is
// done.
func (l *transport) openStream(ctx context.Context, to address, path string, timeout time.Duration) (io.ReadWriteCloser, http.Header, error) {
	opening, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	resp, err := l.request(opening, to, streamMethod, path, nil)
	if err != nil {
		return nil, nil, err
	}
	conn, ok := resp.Body.(io.ReadWriteCloser)
	if !ok {
		return nil, nil, errors.Join(errors.New("the peer did not upgrade the connection to a stream"), resp.Body.Close())
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() }) // Closing unblocks the writer.
	return conn, resp.Header, nil
}

// readStream accepts a stream and calls take for each frame until ctx is done or the stream fails. If
// silence is not zero, it is the idle timeout. A frame is valid only until take returns.
func readStream(ctx context.Context, w http.ResponseWriter, index uint64, silence time.Duration, take func(frame []byte) error) {
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer conn.Close()                                      //nolint:errcheck // There is nothing to flush.
	defer context.AfterFunc(ctx, func() { conn.Close() })() //nolint:errcheck // Closing unblocks the read.
	_ = conn.SetDeadline(time.Time{})                       // If this fails, so does the read.
	_, err = fmt.Fprintf(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n%s: %d\r\n\r\n", streamProtocol, indexField, index)
	const keptBytes = 1 << 20
	in, frame := bufio.NewReaderSize(buffered, 64<<10), make([]byte, 4)
	for err == nil {
		if silence > 0 && in.Buffered() == 0 {
			_ = conn.SetReadDeadline(time.Now().Add(silence)) // If this fails, so does the read.
		}
		if _, err = io.ReadFull(in, frame[:4]); err != nil {
			return
		}
		size := int(binary.BigEndian.Uint32(frame[:4]))
		if size > maxFrameBytes {
			return
		}
		if size > cap(frame) || cap(frame) > keptBytes {
			frame = make([]byte, max(4, size))
		}
		if _, err = io.ReadFull(in, frame[:size]); err == nil {
			err = take(frame[:size])
		}
	}
}

// appendFrame appends a length-prefixed frame to b, calling fill to append the payload.
func appendFrame(b []byte, fill func([]byte) ([]byte, error)) ([]byte, error) {
	start := len(b)
	filled, err := fill(append(b, 0, 0, 0, 0))
	if err != nil {
		return b, err
	}
	binary.BigEndian.PutUint32(filled[start:], uint32(len(filled)-start-4))
	return filled, nil
}
