package loadtest

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"

	"kith.example/actors/pb"
	"kith.example/gateway/certs"
)

const (
	// fakeAccessToken is the OAuth token that the fake FCM issues and requires.
	fakeAccessToken = "load"
	// serviceAccountBits is the size of Google's service account keys.
	serviceAccountBits = 2048
	// maxPushBytes is twice the providers' payload limit.
	maxPushBytes = 8 << 10
)

// PushFakes serves fakes of FCM and APNs on loopback, over HTTP/2 with TLS.
type PushFakes struct {
	fcm, apns *httptest.Server
	dir       string                     // holds the keys and the certificate
	receiver  atomic.Pointer[phonesLoad] // nil between runs
}

// notification is the part of a push payload that is verified.
type notification struct {
	Type           string `json:"type"`
	ConversationID uint64 `json:"conversation_id"`
	Seq            uint64 `json:"seq"`
}

// StartPushFakes starts the fakes. The caller must call Close.
func StartPushFakes() (*PushFakes, error) {
	dir, err := os.MkdirTemp("", "kith-load-")
	if err != nil {
		return nil, err
	}
	f := &PushFakes{dir: dir}
	fcm := http.NewServeMux()
	fcm.HandleFunc("POST /token", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"access_token":%q,"token_type":"Bearer","expires_in":3600}`, fakeAccessToken)
	})
	fcm.Handle("POST /v1/projects/load/messages:send", f.handler(pb.PushAddress_FCM, decodeFCM, `{"name":"projects/load/messages/1"}`))
	f.fcm = serveHTTP2(fcm)
	apns := http.NewServeMux()
	apns.Handle("POST /3/device/{token}", f.handler(pb.PushAddress_APNS, decodeAPNs, ""))
	f.apns = serveHTTP2(apns)
	if err := f.writeFiles(); err != nil {
		return nil, errors.Join(fmt.Errorf("create the push keys: %w", err), f.Close())
	}
	return f, nil
}

// Settings returns the settings that make a spawned server send to the fakes.
func (f *PushFakes) Settings() []string {
	const fcm, apns = "tenants." + Tenant + ".push.fcm.", "tenants." + Tenant + ".push.apns."
	return []string{
		fcm + "url=" + f.fcm.URL, fcm + "key_file=" + filepath.Join(f.dir, "fcm.json"),
		apns + "url=" + f.apns.URL, apns + "key_file=" + filepath.Join(f.dir, "apns.p8"),
		apns + "key_id=LOAD", apns + "team_id=LOAD", apns + "topic=example.kith.load",
	}
}

// CertFile returns the path of the certificate that the server must trust.
func (f *PushFakes) CertFile() string { return filepath.Join(f.dir, "cert.pem") }

// Close stops the fakes and deletes their files.
func (f *PushFakes) Close() error {
	f.fcm.Close()
	f.apns.Close()
	return os.RemoveAll(f.dir)
}

func serveHTTP2(h http.Handler) *httptest.Server {
	s := httptest.NewUnstartedServer(h)
	s.EnableHTTP2 = true
	s.StartTLS()
	return s
}

func (f *PushFakes) writeFiles() error {
	_, apnsKey, err := certs.SelfSigned(tokenTTL) // Its key has the format of Apple's: P-256 in PKCS #8.
	if err != nil {
		return err
	}
	fcmKey, err := rsa.GenerateKey(rand.Reader, serviceAccountBits)
	if err != nil {
		return err
	}
	account, err := json.Marshal(map[string]string{
		"project_id": "load", "client_email": "load@chat.example", "token_uri": f.fcm.URL + "/token",
		"private_key": string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(fcmKey)})),
	})
	if err != nil {
		return err
	}
	cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: f.fcm.Certificate().Raw}) // Both fakes use it.
	return errors.Join(
		os.WriteFile(filepath.Join(f.dir, "fcm.json"), account, 0o600),
		os.WriteFile(filepath.Join(f.dir, "apns.p8"), apnsKey, 0o600),
		os.WriteFile(f.CertFile(), cert, 0o600))
}

// A pushDecoder parses a request to one provider.
type pushDecoder func(r *http.Request, body []byte) (token string, n notification, err error)

// handler passes a provider's notifications to the running load, which fails if one is invalid.
func (f *PushFakes) handler(provider pb.PushAddress_Provider, decode pushDecoder, response string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(io.LimitReader(r.Body, maxPushBytes))
		l := f.receiver.Load()
		if err != nil || l == nil {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		token, n, err := decode(r, body)
		if err == nil {
			err = l.onPush(provider, token, n)
		}
		if err != nil {
			l.pool.fail(fmt.Errorf("invalid push through %v: %w", provider, err))
		}
		fmt.Fprint(w, response)
	}
}

func decodeFCM(r *http.Request, body []byte) (token string, n notification, err error) {
	if r.Header.Get("Authorization") != "Bearer "+fakeAccessToken {
		return "", n, errors.New("the access token is wrong")
	}
	var req struct {
		Message struct {
			Token string
			Data  struct{ Kith string }
		}
	}
	if err := json.Unmarshal(body, &req); err != nil {
		return "", n, err
	}
	err = json.Unmarshal([]byte(req.Message.Data.Kith), &n)
	return req.Message.Token, n, err
}

func decodeAPNs(r *http.Request, body []byte) (token string, n notification, err error) {
	if r.ProtoMajor != 2 || r.Header.Get("Authorization") == "" {
		return "", n, errors.New("HTTP/2 and a provider token are required")
	}
	var req struct{ Kith notification }
	err = json.Unmarshal(body, &req)
	return r.PathValue("token"), req.Kith, err
}

// pushAddress returns the nth user's push token. Users alternate between FCM and APNs.
func pushAddress(n int) *pb.PushAddress {
	providers := [...]pb.PushAddress_Provider{pb.PushAddress_FCM, pb.PushAddress_APNS}
	return &pb.PushAddress{Provider: providers[n%len(providers)], Token: fmt.Sprintf("%064d", n)}
}

// userOfPushToken is the inverse of pushAddress.
func userOfPushToken(provider pb.PushAddress_Provider, token string) (n int, ok bool) {
	n, err := strconv.Atoi(token)
	return n, err == nil && n >= 0 && pushAddress(n).Provider == provider
}
