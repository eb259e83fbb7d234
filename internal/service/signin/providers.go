package signin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/internal/legal/processors"
)

// httpClient calls the external services that the operator has configured.
var httpClient = &http.Client{Timeout: requestTimeout}

// A provider is a configured identity provider. Its discovery document is fetched on first use, so that
// the server can start while the provider is down.
type provider struct {
	Provider
	upstream
	found atomic.Pointer[discovery]
}

// tenantPlaceholder stands for the token's "tid" claim in the issuer of a multi-tenant provider, such
// as Microsoft Entra ID's "https://login.microsoftonline.com/{tenantid}/v2.0".
const tenantPlaceholder = "{tenantid}"

// discovery is a provider's OpenID Connect discovery document.
type discovery struct {
	*oidc.Provider
	template string // the issuer with tenantPlaceholder, or "" for a single-tenant provider
}

// discover fetches a discovery document. Its issuer must be the configured one, or a template that
// matches it. Any other template would let a provider sign in the users of another one.
func discover(ctx context.Context, issuer string) (*discovery, error) {
	found, err := oidc.NewProvider(ctx, issuer)
	if other, ok := errors.AsType[*oidc.IssuerMismatchError](err); ok && matchesTemplate(issuer, other.Discovered) {
		found, err = oidc.NewProvider(oidc.InsecureIssuerURLContext(ctx, other.Discovered), issuer)
		return &discovery{found, other.Discovered}, err
	}
	return &discovery{Provider: found}, err
}

// matchesTemplate reports whether issuer is template with one path segment in place of tenantPlaceholder.
func matchesTemplate(issuer, template string) bool {
	const firstPathSegment = 3 // after "https:", "" and the host
	got, want := strings.Split(issuer, "/"), strings.Split(template, "/")
	i := slices.Index(want, tenantPlaceholder)
	if i < firstPathSegment || i >= len(got) || got[i] == "" {
		return false
	}
	got[i] = tenantPlaceholder
	return slices.Equal(got, want)
}

// issuerOf returns the issuer within which a verified token's subject is unique. ok is false if a
// multi-tenant token's "iss" is not the template filled with its "tid".
func (p *provider) issuerOf(id *oidc.IDToken) (issuer string, ok bool) {
	template := p.found.Load().template
	if template == "" {
		return p.Issuer, true // The library has checked it. Google's tokens spell it in two ways.
	}
	var claims struct {
		Tenant string `json:"tid"`
	}
	err := id.Claims(&claims)
	issuer = strings.Replace(template, tenantPlaceholder, claims.Tenant, 1)
	return issuer, err == nil && issuer == id.Issuer && issuer != template && matchesTemplate(issuer, template)
}

// withProvider calls do with the OAuth configuration of the ticket's provider. It requests only the openid
// scope, not the user's email address or name.
func (rq *request) withProvider(t *pb.Ticket, do func(context.Context, *provider, *oauth2.Config) error) error {
	p := rq.providers[t.Notes[0]]
	back := t.Notes[1]
	switch {
	case p == nil:
		return errSignInProviderNotFound
	case back != rq.url()+"/" && !slices.Contains(p.ReturnURLs, back):
		return entity.ErrFieldInvalid.With("return_to", "must be one of the provider's return_urls")
	}
	return rq.callUpstream(p.upstream, func(ctx context.Context) error {
		ctx = oidc.ClientContext(ctx, httpClient)
		if p.found.Load() == nil {
			found, err := discover(ctx, p.Issuer)
			if err != nil {
				return err
			}
			p.found.Store(found)
		}
		return do(ctx, p, &oauth2.Config{
			ClientID: p.ClientID, ClientSecret: p.ClientSecret, Endpoint: p.found.Load().Endpoint(), RedirectURL: back, Scopes: []string{oidc.ScopeOpenID},
		})
	})
}

// secrets derives the OAuth state, nonce and PKCE verifier that bind the provider's response to a ticket.
func (rq *request) secrets(t *pb.Ticket) (state, nonce, verifier string) {
	text := func(purpose string) string { return encoding.EncodeToString(rq.tickets.derive("provider "+purpose, t)) }
	return text("state"), text("nonce"), text("verifier")
}

func (rq *request) useProvider(req *pb.UseProviderRequest) (*pb.UseProviderResponse, error) {
	t := rq.ticket(pb.Ticket_PROVIDER, challenge(&pb.Credential{Method: pb.Credential_PROVIDER}), req.Provider, cmp.Or(req.ReturnTo, rq.url()+"/"))
	resp := &pb.UseProviderResponse{Challenge: rq.tickets.seal(t)}
	return resp, rq.withProvider(t, func(_ context.Context, _ *provider, client *oauth2.Config) error {
		state, nonce, verifier := rq.secrets(t)
		resp.Url = client.AuthCodeURL(state, oidc.Nonce(nonce), oauth2.S256ChallengeOption(verifier))
		added, err := url.ParseQuery(strings.TrimPrefix(resp.Url, client.Endpoint.AuthURL)[1:]) // Check only the parameters that Kith added.
		return cmp.Or(err, processors.SignIn.Admit(added))
	})
}

// checkProvider verifies the redirect URL of an authorization response. The credential is the issuer
// and the subject, never an email address that the provider claims. The provider's tokens are discarded.
func (rq *request) checkProvider(t *pb.Ticket, answer string) (*pb.VerifiedProof, error) {
	return t.Proves, rq.withProvider(t, func(ctx context.Context, p *provider, client *oauth2.Config) error {
		denied := errProviderSignInFailed.With(p.Title)
		state, nonce, verifier := rq.secrets(t)
		back, err := url.Parse(answer)
		if err != nil {
			return denied
		}
		said := back.Query()
		found := p.found.Load()
		sender := cmp.Or(said.Get("iss"), p.Issuer) // RFC 9207
		if said.Get("state") != state || !said.Has("code") || sender != p.Issuer && !matchesTemplate(sender, found.template) {
			return denied
		}
		tokens, err := client.Exchange(ctx, said.Get("code"), oauth2.VerifierOption(verifier))
		switch refused, answered := errors.AsType[*oauth2.RetrieveError](err); {
		case answered && refused.ErrorCode == "invalid_grant":
			return denied
		case answered:
			return fmt.Errorf("token endpoint returned %d %.40s", refused.Response.StatusCode, refused.ErrorCode)
		case err != nil:
			return err
		}
		signed, _ := tokens.Extra("id_token").(string)
		id, err := found.Verifier(&oidc.Config{ClientID: p.ClientID, Now: rq.Node.Now, SkipIssuerCheck: found.template != ""}).Verify(ctx, signed)
		if err != nil || id.Nonce != nonce || id.Subject == "" {
			return denied
		}
		issuer, ok := p.issuerOf(id)
		if !ok || sender != p.Issuer && sender != issuer {
			return denied
		}
		t.Proves.Credential.Name = rq.sealed("subject", issuer, id.Subject)
		t.Proves.Credential.Label = p.Title
		return nil
	})
}
