package push

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith/actors/pb"
	"kith/internal/legal/processors"
	"kith/internal/outbound"
)

const (
	// vapidTTL is how long a signature is valid; RFC 8292 allows a day. It is used for the first half of that.
	vapidTTL = 12 * time.Hour
	// maxSignatures bounds the services for which a signature is kept.
	maxSignatures = 256
	// recordBytes is the size of the one record that a message has (RFC 8291).
	recordBytes = 4096
	// padToBytes hides the length of a text from the service.
	padToBytes = 256
	saltBytes  = 16
)

// webPush sends to browsers: RFC 8030, encrypted by RFC 8291, signed by RFC 8292.
type webPush struct {
	net     *httpClient
	private bool
	contact string
	key     *ecdsa.PrivateKey // set by Serve

	mu         sync.Mutex        // guards the fields below
	signatures map[string]string // the header Authorization, by origin
	signedAt   time.Time
}

func (w *webPush) send(ctx context.Context, p *payload) sendResult {
	endpoint, err := url.Parse(p.Address.Token)
	if err != nil || endpoint.Scheme != "https" && !w.private {
		return sendResult{}.asGone()
	}
	authorization, err := w.authorization(endpoint)
	if err != nil {
		return failed(err)
	}
	body, err := encryptFor(p.Address, p.text)
	if err != nil {
		return failed(err)
	}
	urgency := "normal"
	if p.shows() {
		urgency = "high"
	}
	header := http.Header{
		"Authorization": {authorization}, "Content-Encoding": {"aes128gcm"}, "Content-Type": {"application/octet-stream"},
		"Ttl": {strconv.Itoa(int(p.ttl() / time.Second))}, "Topic": {p.CollapseKey}, "Urgency": {urgency},
	}
	if err := processors.WebPush.Admit(header); err != nil {
		return failed(err)
	}
	if !poolKeyOf(0, &pb.PushTarget{Provider: pb.PushAddress_WEB_PUSH, Service: strings.ToLower(endpoint.Host)}).isKnown() {
		ctx = context.WithValue(ctx, unknownService{}, true)
	}
	a := w.net.post(ctx, w.private, p.Address.Token, header, body)
	switch {
	case a.status == http.StatusNotFound, a.status == http.StatusGone:
		return a.asGone()
	case a.status == http.StatusUnauthorized, a.status == http.StatusForbidden: // A wrong clock or contact must not end all tokens.
		return a.asUnauthorized()
	case a.outcome == outbound.NotPublic:
		a.dead = true
	}
	return a
}

// authorization returns the header that shows a service the tenant's key.
func (w *webPush) authorization(endpoint *url.URL) (string, error) {
	origin := endpoint.Scheme + "://" + strings.ToLower(endpoint.Host)
	if endpoint.Scheme == "https" {
		origin = strings.TrimSuffix(origin, ":443")
	}
	now := w.net.now()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.signatures == nil || len(w.signatures) >= maxSignatures || now.Sub(w.signedAt).Abs() > vapidTTL/2 {
		w.signatures, w.signedAt = map[string]string{}, now
	}
	if known, ok := w.signatures[origin]; ok {
		return known, nil
	}
	signed, err := jwt.NewWithClaims(jwt.SigningMethodES256, jwt.MapClaims{"aud": origin, "exp": now.Add(vapidTTL).Unix(), "sub": w.contact}).SignedString(w.key)
	point, pointErr := w.key.PublicKey.Bytes()
	if err = errors.Join(err, pointErr); err != nil {
		return "", err
	}
	w.signatures[origin] = "vapid t=" + signed + ", k=" + base64.RawURLEncoding.EncodeToString(point)
	return w.signatures[origin], nil
}

// encryptFor encrypts a text with a key and a salt that are used once.
func encryptFor(to *pb.PushAddress, text []byte) ([]byte, error) {
	own, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	salt := make([]byte, saltBytes)
	_, _ = rand.Read(salt) // It never fails.
	return encrypt(to, own, salt, text, padToBytes-1-len(text)%padToBytes)
}

// encrypt returns the body of a message as in section 3.4 of RFC 8291.
func encrypt(to *pb.PushAddress, own *ecdh.PrivateKey, salt, text []byte, padding int) ([]byte, error) {
	const keyBytes, nonceBytes, lastRecord = 16, 12, 2
	point, pointErr := base64.RawURLEncoding.DecodeString(to.P256Dh)
	auth, authErr := base64.RawURLEncoding.DecodeString(to.Auth)
	theirs, err := ecdh.P256().NewPublicKey(point)
	if err = errors.Join(pointErr, authErr, err); err != nil {
		return nil, err
	}
	shared, sharedErr := own.ECDH(theirs)
	mine := own.PublicKey().Bytes()
	material, materialErr := hkdf.Key(sha256.New, shared, auth, "WebPush: info\x00"+string(point)+string(mine), sha256.Size)
	key, keyErr := hkdf.Key(sha256.New, material, salt, "Content-Encoding: aes128gcm\x00", keyBytes)
	nonce, nonceErr := hkdf.Key(sha256.New, material, salt, "Content-Encoding: nonce\x00", nonceBytes)
	block, err := aes.NewCipher(key)
	if err = errors.Join(sharedErr, materialErr, keyErr, nonceErr, err); err != nil {
		return nil, err
	}
	box, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	header := slices.Concat(salt, binary.BigEndian.AppendUint32(nil, recordBytes), []byte{byte(len(mine))}, mine)
	return box.Seal(header, nonce, slices.Concat(text, []byte{lastRecord}, make([]byte, padding)), nil), nil
}
