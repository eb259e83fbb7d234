package server_test

import (
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/certs"
	"kith.example/internal/server/servertest"
)

// haproxyFixture is a server behind HAProxy. It reuses the checks of nginx.
type haproxyFixture struct {
	*nginxFixture
	log string
}

func TestHAProxy(t *testing.T) {
	t.Parallel()
	program, err := exec.LookPath("haproxy")
	if err != nil {
		t.Skip("missing program: haproxy")
	}
	addr := servertest.UniqueAddr()
	fx := haproxyFixture{nginxFixture: newProxyFixture(t, "listen.ws="+addr, "listen.internal="+addr)}
	fx.start(t, program)
	t.Run("SkipsUnreadyServer", fx.testSkipsUnreadyServer)
	t.Run("WebSocket", fx.testWebSocket)
	t.Run("ResumableUpload", fx.testResumableUpload)
	t.Run("Streaming", fx.testStreaming)
	t.Run("ClientAddress", fx.testClientAddress)
	t.Run("Logs", fx.testLogs)
}

// start runs deploy/haproxy.cfg without its privileges, and with only its addresses and paths replaced. The second
// server accepts connections but is not ready, and the others are down.
func (fx *haproxyFixture) start(t *testing.T, program string) {
	unready := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	t.Cleanup(unready.Close)
	fx.https = servertest.FreeAddr(t)
	dir := t.TempDir()
	fx.log = filepath.Join(dir, "log")
	_, internalPort, _ := net.SplitHostPort(fx.InternalPort.Addr().String())
	_, unreadyPort, _ := net.SplitHostPort(unready.Listener.Addr().String())
	text := strings.NewReplacer(
		"log /dev/log", "log stdout", "chroot /var/lib/haproxy", "maxconn 100", "user haproxy", "", "group haproxy", "",
		":::443 v4v6", fx.https, "/etc/haproxy", dir, "port 8002", "port "+internalPort, "10.0.0.1:8000", fx.WebSocketAddr(),
		"10.0.0.2:8000", unready.Listener.Addr().String()+" port "+unreadyPort, "10.0.0.", "127.255.255.",
	).Replace(string(servertest.ReadFile(t, "../../deploy/haproxy.cfg")))
	cert, key, err := certs.SelfSigned(time.Hour)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "kith.pem"), append(cert, key...), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "haproxy.cfg"), []byte(text), 0o600))
	log, err := os.Create(fx.log)
	must(t, err)
	defer log.Close()
	haproxy := exec.CommandContext(t.Context(), program, "-db", "-dW", "-f", filepath.Join(dir, "haproxy.cfg")) // -dW rejects warnings.
	haproxy.Stdout = log
	haproxy.Stderr = t.Output()
	must(t, haproxy.Start())
	t.Cleanup(func() { _ = haproxy.Wait() }) // The canceled context has killed HAProxy.
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(nginxClientIP)}}
	fx.transport = &http.Transport{DialContext: dialer.DialContext, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	fx.awaitLog(t, "kith/n6 is DOWN") // HAProxy checks the servers in order.
}

func (fx *haproxyFixture) awaitLog(t *testing.T, want string) {
	servertest.Eventually(t, "HAProxy logs "+want, func() bool { return strings.Contains(string(servertest.ReadFile(t, fx.log)), want) })
}

func (fx *haproxyFixture) testSkipsUnreadyServer(t *testing.T) {
	fx.awaitLog(t, "kith/n2 is DOWN")
	for range 4 {
		fx.do(t, "GET", "/", "").Want(t, 200, "<html")
	}
}

func (fx *haproxyFixture) testLogs(t *testing.T) {
	const secret = "topsecret"
	for _, prefix := range []string{"/v1/files/ref?link=", "/calendar/", "/bot123:", "/file/bot123:", "/in/", "/?code="} {
		fx.do(t, "GET", prefix+secret, "", "Referer", "https://x/?"+secret)
	}
	fx.do(t, "GET", "/last/"+secret, "")
	fx.awaitLog(t, `"GET /last`)
	if text := string(servertest.ReadFile(t, fx.log)); strings.Contains(text, secret) || strings.Contains(text, "eyJ") {
		t.Errorf("the log contains a secret:\n%s", text)
	}
}
