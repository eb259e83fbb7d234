package push

import (
	"context"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith/internal/legal/processors"
	"kith/storage/keyfile"
)

const (
	fcmURL   = "https://fcm.googleapis.com"
	fcmScope = "https://www.googleapis.com/auth/firebase.messaging"
	// assertionTTL is the longest that Google accepts.
	assertionTTL = time.Hour
	// maxCollapseKeys is the number that FCM keeps for a device. With more it would drop notifications.
	maxCollapseKeys = 4
)

// fcm sends by version 1 of the HTTP API of Firebase Cloud Messaging. Messages have only data, because the app could
// not take back a notification that the system has shown by itself.
type fcm struct {
	net     *httpClient
	url     string
	account serviceAccount
	key     *rsa.PrivateKey
	access  *credential
}

type serviceAccount struct {
	Project  string `json:"project_id"`
	KeyID    string `json:"private_key_id"`
	Key      string `json:"private_key"`
	Email    string `json:"client_email"`
	TokenURL string `json:"token_uri"`
}

func newFCM(net *httpClient, c FCM) (*fcm, error) {
	text, err := keyfile.ReadPrivate(c.KeyFile)
	if err != nil {
		return nil, err
	}
	f := &fcm{net: net, url: fcmURL, access: newCredential()}
	a := &f.account
	if json.Unmarshal(text, a) != nil || a.Project == "" || a.Email == "" {
		return nil, errors.New("it is not the JSON key of a service account")
	}
	if u, err := url.Parse(a.TokenURL); err != nil || u.Scheme != "https" {
		return nil, errors.New("its token_uri must begin with https://")
	}
	if f.key, err = jwt.ParseRSAPrivateKeyFromPEM([]byte(a.Key)); err != nil {
		return nil, errors.New("its private_key is no RSA key in PEM")
	}
	return f, nil
}

func (f *fcm) send(ctx context.Context, p *payload) sendResult {
	token, failure := f.access.get(ctx, f.net.now(), func() (string, time.Duration, sendResult) { return f.signIn(ctx) })
	if token == "" {
		return failure
	}
	android := map[string]any{"priority": "NORMAL", "ttl": fmt.Sprintf("%ds", p.ttl()/time.Second)}
	if p.shows() { // FCM lowers the priority of an app whose urgent messages show nothing.
		android["priority"] = "HIGH"
	}
	if p.Tags <= maxCollapseKeys {
		android["collapse_key"] = p.CollapseKey
	}
	body, err := compact(map[string]any{"message": map[string]any{
		"token": p.Address.Token, "data": map[string]string{"kith": string(p.text)}, "android": android,
	}})
	if err = errors.Join(err, processors.Push.Admit(p.Notification)); err != nil {
		return failed(err)
	}
	a := f.net.post(ctx, true, f.url+"/v1/projects/"+url.PathEscape(f.account.Project)+"/messages:send",
		http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}, body)
	switch code := fcmError(a.body); {
	case code == "UNREGISTERED":
		return a.asGone()
	case code == "SENDER_ID_MISMATCH", code == "THIRD_PARTY_AUTH_ERROR": // Anybody can register a token of another project.
	case a.status == http.StatusUnauthorized:
		f.access.forget(ctx, token)
		return a.asUnauthorized()
	case a.status == http.StatusForbidden, a.status == http.StatusNotFound: // A wrong project must not end all tokens.
		return a.asUnauthorized()
	}
	return a
}

// signIn exchanges a signed assertion for an access token (RFC 7523).
func (f *fcm) signIn(ctx context.Context) (token string, life time.Duration, failure sendResult) {
	now := f.net.now()
	assertion := jwt.NewWithClaims(jwt.SigningMethodRS256, jwt.MapClaims{
		"iss": f.account.Email, "scope": fcmScope, "aud": f.account.TokenURL, "iat": now.Unix(), "exp": now.Add(assertionTTL).Unix(),
	})
	assertion.Header["kid"] = f.account.KeyID
	signed, err := assertion.SignedString(f.key)
	if err != nil {
		return "", 0, failed(err)
	}
	form := url.Values{"grant_type": {"urn:ietf:params:oauth:grant-type:jwt-bearer"}, "assertion": {signed}}
	a := f.net.post(ctx, true, f.account.TokenURL, http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, []byte(form.Encode()))
	var granted struct {
		Token   string `json:"access_token"`
		Seconds int64  `json:"expires_in"`
	}
	switch {
	case a.retry:
		return "", 0, a
	case a.outcome != accepted || json.Unmarshal(a.body, &granted) != nil || granted.Token == "":
		return "", 0, a.asUnauthorized()
	}
	return granted.Token, time.Duration(granted.Seconds) * time.Second / 2, sendResult{}
}

// fcmError returns the code of an FcmError in a response, or "".
func fcmError(body []byte) string {
	var response struct {
		Error struct {
			Details []struct{ ErrorCode string }
		}
	}
	_ = json.Unmarshal(body, &response) // Then there is no code.
	for _, d := range response.Error.Details {
		if d.ErrorCode != "" {
			return d.ErrorCode
		}
	}
	return ""
}
