package server_test

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"kith.example/gateway/adminapi"
	"kith.example/gateway/certs"
	"kith.example/gateway/wire"
	"kith.example/internal/server/servertest"
)

const (
	nginxConf = "../../deploy/nginx.conf"
	// nginxClientIP is the address of the test's clients. It is not a trusted proxy.
	nginxClientIP = "127.0.0.9"
	// nginxMain replaces /etc/nginx/nginx.conf, so that nginx runs as one unprivileged process.
	nginxMain = `daemon off; master_process off; pid nginx.pid; error_log main.error.log; events {}
http {
	access_log main.access.log; gzip on;
	client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
	include kith.conf;
}`
)

// nginxFixture is a server behind nginx.
type nginxFixture struct {
	*aiFixture
	nginxDir, https, http string
	transport             *http.Transport
}

func TestNginx(t *testing.T) {
	t.Parallel()
	program, err := exec.LookPath("nginx")
	if err != nil {
		t.Skip("missing program: nginx")
	}
	fx := newProxyFixture(t, "listen.ws="+servertest.UniqueAddr())
	fx.start(t, program)
	t.Run("WebSocket", fx.testWebSocket)
	t.Run("ResumableUpload", fx.testResumableUpload)
	t.Run("Streaming", fx.testStreaming)
	t.Run("ClientAddress", fx.testClientAddress)
	t.Run("Logs", fx.testLogs) // This subtest stops the server.
}

// newProxyFixture starts a server that trusts a proxy on this machine, with a model that never ends its answer.
func newProxyFixture(t *testing.T, set ...string) *nginxFixture {
	endless := scriptedModel(func(w http.ResponseWriter, r *http.Request) {
		streamDeltas("", `{"content":"`+strings.Repeat("Hello there. ", 40)+`"}`)(w, r)
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	})
	set = append(set, "tenants.demo.profile=standard", "trusted_proxies=127.0.0.1", "listen.http=")
	return &nginxFixture{aiFixture: newAIFixture(t, endless, set...)}
}

// start runs deploy/nginx.conf with only its addresses and paths replaced.
func (fx *nginxFixture) start(t *testing.T, program string) {
	fx.nginxDir = t.TempDir()
	fx.https = servertest.FreeAddr(t)
	fx.http = servertest.FreeAddr(t)
	site := strings.NewReplacer(
		"listen 443", "listen "+fx.https, "listen 80", "listen "+fx.http, "[::]:443", servertest.FreeAddr(t), "[::]:80", servertest.FreeAddr(t),
		"127.0.0.1:8000", fx.WebSocketAddr(), "/etc/letsencrypt/live/chat.example.com/", "", "/var/log/nginx/", "",
	).Replace(string(servertest.ReadFile(t, nginxConf)))
	cert, key, err := certs.SelfSigned(time.Hour)
	must(t, err)
	for name, text := range map[string][]byte{"nginx.conf": []byte(nginxMain), "kith.conf": []byte(site), "fullchain.pem": cert, "privkey.pem": key} {
		must(t, os.WriteFile(filepath.Join(fx.nginxDir, name), text, 0o600))
	}
	nginx := exec.CommandContext(t.Context(), program, "-p", fx.nginxDir, "-c", "nginx.conf", "-e", "stderr")
	nginx.Stderr = t.Output()
	must(t, nginx.Start())
	t.Cleanup(func() { _ = nginx.Wait() }) // The canceled context has killed nginx.
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(nginxClientIP)}}
	fx.transport = &http.Transport{DialContext: dialer.DialContext, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	servertest.Eventually(t, "nginx listens", func() bool {
		c, err := net.Dial("tcp", fx.https)
		return err == nil && c.Close() == nil
	})
}

// open sends a request as ann, with further header names and values.
func (fx *nginxFixture) open(t *testing.T, method, target, body string, header ...string) *http.Response {
	t.Helper()
	req, err := http.NewRequest(method, "https://"+fx.https+target, strings.NewReader(body))
	must(t, err)
	header = append([]string{fx.ann[0], fx.ann[1], "Content-Type", "application/json"}, header...)
	for i := 0; i < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	resp, err := (&http.Client{Transport: fx.transport, Timeout: servertest.Timeout}).Do(req)
	must(t, err)
	return resp
}

func (fx *nginxFixture) do(t *testing.T, method, target, body string, header ...string) servertest.Response {
	t.Helper()
	return servertest.ReadResponse(t, fx.open(t, method, target, body, header...))
}

func (fx *nginxFixture) testWebSocket(t *testing.T) {
	fx.do(t, "GET", "/", "").Want(t, 200, "<html")
	fx.do(t, "GET", wire.SocketPath, "").Want(t, 426, "a proxy must")
	dialer := websocket.Dialer{TLSClientConfig: fx.transport.TLSClientConfig}
	ws, _, err := dialer.Dial("wss://"+fx.https+wire.SocketPath, http.Header{"Origin": {"https://" + fx.https}})
	must(t, err)
	defer ws.Close()
	must(t, ws.WriteMessage(websocket.TextMessage, fmt.Appendf(nil, `{"id":1,"connect":{"token":%q}}`, fx.DeviceToken(t, "bob", "web", 0))))
	if _, reply, err := ws.ReadMessage(); !strings.Contains(string(reply), `"connect"`) {
		t.Errorf("reply = %s (%v)", reply, err)
	}
}

func (fx *nginxFixture) testResumableUpload(t *testing.T) {
	const tus, version, contentType = "Tus-Resumable", "1.0.0", "application/offset+octet-stream"
	content := strings.Repeat("document", 2<<20) // 16 MiB; nginx's default limit is 1 MiB.
	location := fx.do(t, "POST", "/v1/uploads", "", tus, version, "Upload-Length", strconv.Itoa(len(content))).Want(t, 201, "").Header.Get("Location")
	c, err := tls.Dial("tcp", fx.https, fx.transport.TLSClientConfig)
	must(t, err)
	defer c.Close()
	must(t, c.SetDeadline(time.Now().Add(servertest.Timeout)))
	_, err = fmt.Fprintf(c, "PATCH %s HTTP/1.1\r\nHost: x\r\nAuthorization: %s\r\n%s: %s\r\nUpload-Offset: 0\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n%s",
		location, fx.ann[1], tus, version, contentType, len(content), content[:len(content)*3/4])
	must(t, err)
	must(t, c.CloseWrite())
	_, _ = io.Copy(io.Discard, c) // nginx closes or resets the connection.
	offset := 0
	servertest.Eventually(t, "the interrupted upload has an offset", func() bool {
		offset, err = strconv.Atoi(fx.do(t, "HEAD", location, "", tus, version).Header.Get("Upload-Offset"))
		return err == nil && offset > 0
	})
	fx.do(t, "PATCH", location, content[offset:], tus, version, "Upload-Offset", strconv.Itoa(offset), "Content-Type", contentType).Want(t, 204, "")
	if got := fx.do(t, "GET", "/v1/files/"+path.Base(location), "").Want(t, 200, "").Text; got != content {
		t.Errorf("the download has %d bytes and differs from the upload of %d", len(got), len(content))
	}
}

func (fx *nginxFixture) testStreaming(t *testing.T) {
	resp := fx.open(t, "POST", "/v1/chat/completions", chatBody("hi", streamed))
	defer resp.Body.Close()
	if line, err := bufio.NewReader(resp.Body).ReadString('\n'); !strings.HasPrefix(line, "data:") || fx.model.Open() != 1 {
		t.Errorf("first line = %q (%v), want data while the model is still answering", line, err)
	}
	// The timeout is too long to wait for.
	_, value, _ := strings.Cut(string(regexp.MustCompile(`proxy_read_timeout \w+`).Find(servertest.ReadFile(t, nginxConf))), " ")
	if timeout, err := time.ParseDuration(value); timeout <= 5*time.Minute {
		t.Errorf("proxy_read_timeout = %v (%v), want more than five minutes", timeout, err)
	}
}

func (fx *nginxFixture) testClientAddress(t *testing.T) {
	for i, tt := range []struct {
		allowed string
		status  int
	}{{nginxClientIP, 200}, {"127.0.0.1", 403}, {"10.0.0.1", 403}} {
		key := fx.runKey(t, adminapi.KeysRequest{Create: fmt.Sprint("key", i), Scopes: allScopes, From: []string{tt.allowed}}, "")
		forged := append(bearer(key), "X-Forwarded-For", "10.0.0.1", "X-Real-IP", "10.0.0.1", "Forwarded", "for=10.0.0.1")
		fx.do(t, "POST", "/v1/Users.Create", `{"user_id":"dan"}`, forged...).Want(t, tt.status, "")
	}
}

func (fx *nginxFixture) testLogs(t *testing.T) {
	const secret = "topsecret"
	fx.Close(t) // Failed requests also reach the error log.
	for _, prefix := range []string{"/v1/files/ref?link=", "/calendar/", "/bot123:", "/file/bot123:", "/in/", "/?code="} {
		req, err := http.NewRequest("GET", "http://"+fx.http+prefix+secret, nil)
		must(t, err)
		resp, err := fx.transport.RoundTrip(req)
		must(t, err)
		if to := servertest.ReadResponse(t, resp).Want(t, 301, "").Header.Get("Location"); to != "https://chat.example.com"+prefix+secret {
			t.Errorf("HTTP redirects to %s", to)
		}
		fx.do(t, "GET", prefix+secret, "", "Referer", "https://x/?"+secret).Want(t, 502, "")
	}
	servertest.Eventually(t, "the last request is logged", func() bool {
		return strings.Contains(string(servertest.ReadFile(t, filepath.Join(fx.nginxDir, "kith.access.log"))), `"GET /" 502`)
	})
	logs, err := filepath.Glob(filepath.Join(fx.nginxDir, "*.log"))
	must(t, err)
	for _, name := range logs {
		if text := string(servertest.ReadFile(t, name)); strings.Contains(text, secret) || strings.Contains(text, "eyJ") {
			t.Errorf("%s contains a secret:\n%s", name, text)
		}
	}
}
