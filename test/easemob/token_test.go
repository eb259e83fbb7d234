package easemob_test

import (
	"encoding/base64"
	"testing"

	"kith.example/internal/server/servertest"
)

const (
	wantUnauthorized = `{"error":"unauthorized"}`
	wantInvalidGrant = `{"error":"invalid_grant"}`
	wantIllegal      = `{"error":"illegal_argument"}`
	wantNoResource   = `{"error":"service_resource_not_found"}`
	wantDuplicate    = `{"error":"duplicate_unique_property_exists"}`
)

func passwordGrant(user, password string) string {
	return `{"grant_type":"password","username":"` + user + `","password":"` + password + `"}`
}

// signedIn returns a copy of the app that sends a new user token.
func (a *app) signedIn(user string) *app {
	a.t.Helper()
	return a.withToken(a.rest("POST token", `{"grant_type":"inherit","username":"`+user+`"}`).want(200, "").get("access_token"))
}

func TestToken_App(t *testing.T) {
	t.Parallel()
	a := newApp(t)
	other := a.neighbor("botanic") // This org shares a prefix with the Bot API.
	a.withToken("").run("easemob_app_token", []step{
		{call: "POST token", body: a.credentials(a.secret, `"1024000"`), want: `{"expires_in":1024000}`},
		{call: "POST token", body: a.credentials(a.secret, `""`), want: `{"expires_in":5184000}`},
		{call: "POST token", body: a.credentials(a.secret, `0`), want: `{"expires_in":2147483647}`},
		{call: "POST token", body: a.credentials(a.secret, `"soon"`), status: 400, want: wantIllegal},
		{call: "POST token", body: a.credentials("wrong", `1`), status: 400, want: wantInvalidGrant},
		{call: "POST token", body: a.credentials(other.secret, `1`), status: 400, want: wantInvalidGrant},
		{call: "POST token", body: other.credentials(a.secret, `1`), status: 400, want: wantInvalidGrant},
		{call: "POST token", body: `{"grant_type":`, status: 400, want: wantIllegal},
	})
	a.users("ann")
	extended, err := base64.RawURLEncoding.DecodeString(a.token)
	must(t, err)
	extended[33]++ // Change the expiry.
	for _, token := range []string{"", "wrong", other.token, other.secret, a.signedIn("ann").token, base64.RawURLEncoding.EncodeToString(extended)} {
		a.withToken(token).rest("GET users", "").want(401, wantUnauthorized)
	}
	short := a.rest("POST token", a.credentials(a.secret, "1"), "Content-Type", "application/x-www-form-urlencoded").want(200, "").get("access_token")
	servertest.Eventually(t, "the token expires", func() bool { return a.withToken(short).rest("GET users", "").StatusCode == 401 })

	a.rest("GET users/ann/offline_msg_count", "").want(501, `{"error":"not_implemented"}`)
	a.admin("tenants/secret", map[string]any{"tenant": a.name})
	a.rest("GET users", "").want(401, wantUnauthorized)

	other.rest("GET users/ann", "").want(404, wantNoResource)
	a.admin("tenants/suspend", map[string]any{"tenant": other.name})
	other.rest("GET users", "").want(403, `{"reason":"tenant_suspended"}`)
	a.admin("tenants/delete", map[string]any{"tenant": a.name})
	a.rest("GET users", "").want(404, `{"error":"organization_application_not_found"}`)
}

func TestToken_User(t *testing.T) {
	t.Parallel()
	a := newApp(t)
	a.run("easemob_user_token", []step{
		{call: "POST token", body: `{"grant_type":"inherit","username":"Ann"}`, status: 404},
		{
			call: "POST token",
			body: `{"grant_type":"inherit","username":"Ann","autoCreateUser":"true","ttl":0}`,
			want: `{"expires_in":2592000,"user":{"username":"ann"}}`,
		},
		{call: "POST token", body: `{"grant_type":"inherit","username":"admin","autoCreateUser":true}`, status: 400, want: wantIllegal},
		{call: "PUT users/ann/password", body: `{"newpassword":1}`, want: `{"action":"set user password"}`},
	})
	anonymous := a.withToken("")
	anonymous.run("easemob_user_token", []step{
		{call: "POST token", body: `{"grant_type":"inherit","username":"ann"}`, status: 401, want: wantUnauthorized},
		{call: "POST token", body: passwordGrant("ann", "2"), status: 400, want: wantInvalidGrant},
		{call: "POST token", body: passwordGrant("nobody", "1"), status: 400, want: wantInvalidGrant},
	})
	ann := a.withToken(anonymous.rest("POST token", passwordGrant("ANN", "1")).want(200, `{"user":{"activated":true}}`).get("access_token"))
	ann.native("", "Friends.List", "").want(200, "")

	a.rest("GET users/ann/disconnect", "").want(200, `{"data":{"result":true}}`)
	ann.native("", "Friends.List", "").want(401, "")
	a.signedIn("ann").run("easemob_user_token", []step{
		{call: "Credentials.Confirm", body: `{"proof":{"answer":"1"}}`},
		{call: "Accounts.Delete", body: `{"user_id":"ann"}`},
	})
}

func TestToken_PasswordGrantDoesNotBypassSignIn(t *testing.T) {
	t.Parallel()
	a := newApp(t, "accounts=kith")
	a.users("ann")
	a.run("easemob_user_token", []step{
		{call: "Credentials.SetPassword", as: "ann", body: `{"password":"her own choice"}`},
		{call: "POST token", body: passwordGrant("ann", "her own choice"), status: 400, want: wantInvalidGrant},
		{call: "PUT users/ann/password", body: `{"newpassword":"1"}`},
		{call: "POST token", body: passwordGrant("ann", "1")},
		{call: "Credentials.SetPassword", as: "ann", body: `{"password":"her second choice","second":true}`},
		{call: "POST token", body: passwordGrant("ann", "1"), status: 400, want: wantInvalidGrant},
	})
}

func TestToken_KeepsScopesOfKey(t *testing.T) {
	t.Parallel()
	a := newApp(t)
	a.users("ann")
	key := a.admin("keys", map[string]any{"tenant": a.name, "create": "narrow", "scopes": []string{"users"}}).get("key")
	a.withToken(a.rest("POST token", a.credentials(key, "0")).get("access_token")).run("easemob_app_token", []step{
		{call: "GET users/ann"},
		{call: "GET users/ann/contacts/users", status: 403, want: `{"reason":"insufficient_scope"}`},
		{call: "POST token", body: `{"grant_type":"inherit","username":"ann"}`, status: 403, want: `{"reason":"insufficient_scope"}`},
	})
}
