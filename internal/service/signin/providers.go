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
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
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
//
// The issuer property of Microsoft's signing keys is not checked, because tokens come only from the token
// endpoint, over TLS.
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

// client returns the provider's OAuth configuration. It fetches the discovery document if there is none yet.
func (p *provider) client(ctx context.Context, now time.Time) (*oauth2.Config, error) {
	if p.found.Load() == nil {
		if err := p.probe(ctx); err != nil {
			return nil, err
		}
	}
	client := &oauth2.Config{ClientID: p.ClientID, ClientSecret: p.ClientSecret, Endpoint: p.found.Load().Endpoint()}
	if p.hasAppleKey() {
		return client, p.signAppleSecret(client, now)
	}
	return client, nil
}

// probe returns an error unless the provider serves its discovery document. It keeps the first one, which caches the
// signing keys.
func (p *provider) probe(ctx context.Context) error {
	found, err := discover(ctx, p.Issuer)
	if err == nil {
		p.found.CompareAndSwap(nil, found)
	}
	return err
}

// verify checks the ID token in a token response, and returns it with its issuer.
func (p *provider) verify(ctx context.Context, tokens *oauth2.Token, now func() time.Time) (id *oidc.IDToken, issuer string, ok bool) {
	found := p.found.Load()
	signed, _ := tokens.Extra("id_token").(string)
	id, err := found.Verifier(&oidc.Config{ClientID: p.ClientID, Now: now, SkipIssuerCheck: found.template != ""}).Verify(ctx, signed)
	if err != nil || id.Subject == "" {
		return nil, "", false
	}
	issuer, ok = p.issuerOf(id)
	return id, issuer, ok
}

// errGrantInvalid means that a provider has rejected an authorization code or a refresh token.
var errGrantInvalid = errors.New("invalid grant")

// tokenError returns errGrantInvalid, or else err without the provider's response, which must not be logged.
func tokenError(err error) error {
	switch refused, answered := errors.AsType[*oauth2.RetrieveError](err); {
	case answered && refused.ErrorCode == "invalid_grant":
		return errGrantInvalid
	case answered:
		return fmt.Errorf("token endpoint returned %d %.40s", refused.Response.StatusCode, refused.ErrorCode)
	}
	return err
}

// withProvider calls do with the ticket's provider and redirect URL.
func (rq *request) withProvider(t *pb.Ticket, do func(ctx context.Context, p *provider, back string) error) error {
	p := rq.providers[t.Notes[0]]
	back := t.Notes[1]
	switch {
	case p == nil:
		return errSignInProviderNotFound
	case back != rq.url()+"/" && !slices.Contains(p.ReturnURLs, back):
		return entity.ErrFieldInvalid.With("return_to", "must be one of the provider's return_urls")
	}
	return rq.callUpstream(p.upstream, func(ctx context.Context) error { return do(oidc.ClientContext(ctx, httpClient), p, back) })
}

// secrets derives the OAuth state, nonce and PKCE verifier that bind the provider's response to a ticket.
func (rq *request) secrets(t *pb.Ticket) (state, nonce, verifier string) {
	text := func(purpose string) string { return encoding.EncodeToString(rq.tickets.derive("provider "+purpose, t)) }
	return text("state"), text("nonce"), text("verifier")
}

func (rq *request) useProvider(req *pb.UseProviderRequest) (*pb.UseProviderResponse, error) {
	t := rq.ticket(pb.Ticket_PROVIDER, challenge(&pb.Credential{Method: pb.Credential_PROVIDER}), req.Provider, cmp.Or(req.ReturnTo, rq.url()+"/"))
	resp := &pb.UseProviderResponse{Challenge: rq.tickets.seal(t)}
	return resp, rq.withProvider(t, func(ctx context.Context, p *provider, back string) error {
		if err := p.probe(ctx); err != nil { // Do not send the user to a provider that is down.
			return err
		}
		state, nonce, verifier := rq.secrets(t)
		scopes, options := p.authRequest()
		client := &oauth2.Config{ClientID: p.ClientID, Endpoint: p.found.Load().Endpoint(), RedirectURL: back, Scopes: scopes}
		resp.Url = client.AuthCodeURL(state, append(options, oidc.Nonce(nonce), oauth2.S256ChallengeOption(verifier))...)
		added, err := url.ParseQuery(strings.TrimPrefix(resp.Url, client.Endpoint.AuthURL)[1:]) // Check only the parameters that Kith added.
		return cmp.Or(err, p.Use().Admit(added))
	})
}

// checkProvider verifies the redirect URL of an authorization response. The credential is the issuer
// and the subject, never an email address that the provider claims. Only a team's provider is asked for more.
func (rq *request) checkProvider(t *pb.Ticket, answer string) (signInAttempt, error) {
	in := signInAttempt{first: t.Proves}
	err := rq.withProvider(t, func(ctx context.Context, p *provider, back string) error {
		client, err := p.client(ctx, rq.Node.Now())
		if err != nil {
			return err
		}
		client.RedirectURL = back
		denied := errProviderSignInFailed.With(p.Title)
		state, nonce, verifier := rq.secrets(t)
		returned, err := url.Parse(answer)
		if err != nil {
			return denied
		}
		said := returned.Query()
		sender := cmp.Or(said.Get("iss"), p.Issuer) // RFC 9207
		if said.Get("state") != state || !said.Has("code") || sender != p.Issuer && !matchesTemplate(sender, p.found.Load().template) {
			return denied
		}
		tokens, err := client.Exchange(ctx, said.Get("code"), oauth2.VerifierOption(verifier))
		switch err := tokenError(err); {
		case errors.Is(err, errGrantInvalid):
			return denied
		case err != nil:
			return err
		}
		id, issuer, ok := p.verify(ctx, tokens, rq.Node.Now)
		if !ok || id.Nonce != nonce || sender != p.Issuer && sender != issuer {
			return denied
		}
		t.Proves.Credential.Name = rq.sealed("subject", issuer, id.Subject)
		t.Proves.Credential.Label = p.Title
		if !p.IsTeam() {
			return nil
		}
		all, err := p.readClaims(ctx, id, tokens)
		if err != nil {
			return err
		}
		return rq.admitTeamMember(&in, p, all, tokens)
	})
	return in, err
}
