package signin

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// fakeProvider starts an OpenID Connect provider that treats each authorization code as the claims to sign. The browser
// tests use a real provider.
func fakeProvider(t *testing.T) Provider { return fakeProviderAt(t, "", "SELF") }

// fakeProviderAt serves its discovery document under path. In issuer, SELF stands for its own origin.
func fakeProviderAt(t *testing.T, path, issuer string) Provider {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	keys := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "1", Algorithm: oidc.RS256}}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == path+"/.well-known/openid-configuration" {
			document := `{"issuer":"` + issuer + `","authorization_endpoint":"SELF/auth","token_endpoint":"SELF/token","jwks_uri":"SELF/keys"}`
			fmt.Fprint(w, strings.ReplaceAll(document, "SELF", "http://"+r.Host))
			return
		}
		if r.Method != http.MethodPost {
			keys.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token":"x","id_token":%q}`, oidctest.SignIDToken(key, "1", oidc.RS256, r.FormValue("code")))
	}))
	t.Cleanup(server.Close)
	return Provider{Issuer: server.URL + path, ClientID: "kith"}
}

// returns simulates the redirect back from a provider, and returns the proof. except overrides the default claims.
func (a *app) returns(provider string, except map[string]any) *pb.Proof {
	sent := a.do(&pb.UseProviderRequest{Provider: provider}).(*pb.UseProviderResponse)
	to, err := url.Parse(sent.Url)
	must(a.t, err)
	claims := map[string]any{
		"iss": a.tenant.Providers[provider].Issuer, "aud": "kith", "sub": "17", "exp": a.Now().Add(time.Hour).Unix(), "nonce": to.Query().Get("nonce"),
		"email": annMail, "email_verified": true,
	}
	maps.Copy(claims, except)
	code, err := json.Marshal(claims)
	must(a.t, err)
	return &pb.Proof{Challenge: sent.Challenge, Answer: page + "/?" + url.Values{"state": to.Query()["state"], "code": {string(code)}}.Encode()}
}

func TestProvider_LinksBySubjectNotEmail(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	good := fakeProvider(t)
	fx.configure(Config{Providers: map[string]Provider{"good": good, "evil": fakeProvider(t)}})
	ann := fx.app().signIn(annMail)
	laptop := fx.app()
	eve := fx.stranger(1)
	ann.do(&pb.AddCredentialRequest{Proof: ann.returns("good", nil)})
	laptop.finish(with(laptop.returns("good", nil)))
	laptop.inside(ann, true)
	// Both external accounts claim ann's email address.
	for provider, subject := range map[string]string{"evil": "17", "good": "18"} {
		eve.finish(with(eve.returns(provider, map[string]any{"sub": subject})))
		eve.inside(ann, false)
	}
	eve.refused(with(eve.returns("evil", map[string]any{"iss": good.Issuer})), entity.Denied)
	for claim, value := range map[string]any{"aud": "another app", "nonce": "old", "exp": 1, "sub": ""} {
		eve.refused(with(eve.returns("good", map[string]any{claim: value})), entity.Denied)
	}
	eve.refused(with(&pb.Proof{Challenge: eve.returns("good", nil).Challenge, Answer: ann.returns("good", nil).Answer}), entity.Denied)
	eve.refused(&pb.UseProviderRequest{Provider: "good", ReturnTo: "https://evil.example/"}, entity.Invalid)
}

func TestProvider_MultiTenantIssuer(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	entra := fakeProviderAt(t, "/common/v2.0", "SELF/{tenantid}/v2.0")
	issuer := func(tenant string) string { return strings.Replace(entra.Issuer, "common", tenant, 1) }
	fx.configure(Config{Providers: map[string]Provider{
		"entra":       entra,
		"impostor":    fakeProviderAt(t, "/common/v2.0", issuer("{tenantid}")),
		"no template": fakeProviderAt(t, "/common/v2.0", "SELF/a/v2.0"),
	}})
	from := func(a *app, iss string, tid any, query string) *pb.FinishSignInRequest {
		proof := a.returns("entra", map[string]any{"iss": iss, "tid": tid})
		proof.Answer += query
		return with(proof)
	}
	ann := fx.app()
	laptop := fx.app()
	eve := fx.stranger(1)
	ann.finish(from(ann, issuer("a"), "a", ""))
	laptop.finish(from(laptop, issuer("a"), "a", "&iss="+issuer("a")))
	laptop.inside(ann, true)
	eve.finish(from(eve, issuer("b"), "b", "")) // The same subject in another tenant.
	eve.inside(ann, false)
	for iss, tid := range map[string]any{
		issuer("a"): "b", issuer("b"): nil, issuer(""): "", issuer("1"): 1, issuer("a/b"): "a/b", issuer("{tenantid}"): "{tenantid}",
		entra.Issuer: "a", "https://evil.example/a/v2.0": "a",
	} {
		eve.refused(from(eve, iss, tid, ""), entity.Denied)
	}
	eve.refused(from(eve, issuer("a"), "a", "&iss="+issuer("b")), entity.Denied)
	eve.refused(&pb.UseProviderRequest{Provider: "impostor"}, entity.Overloaded)
	eve.refused(&pb.UseProviderRequest{Provider: "no template"}, entity.Overloaded)
}
