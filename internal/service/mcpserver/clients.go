package mcpserver

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/modelcontextprotocol/go-sdk/oauthex"
	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/automation/assistants"
	"kith.example/actors/limiter"
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
)

const (
	// maxRedirectBytes limits the total length of a registered client's redirect URIs. They are part of its client ID,
	// which must fit in a URL.
	maxRedirectBytes = 1 << 10
	// fetchTimeout limits the download of a client ID metadata document, for which the user waits.
	fetchTimeout = 8 * time.Second

	// publicClient is the only supported way to authenticate at the token endpoint. Anyone can register, so a secret would
	// prove nothing that PKCE does not.
	publicClient = "none"
)

var grantTypes = []string{"authorization_code", "refresh_token"}

// A client is an agent's description of itself, in a registration or a client ID metadata document.
type client struct {
	ID           string   `json:"client_id"`
	Name         string   `json:"client_name"`
	RedirectURIs []string `json:"redirect_uris"`
	AuthMethod   string   `json:"token_endpoint_auth_method"`
	AuthMethods  []string `json:"token_endpoint_auth_methods_supported"`
}

// serveRegister implements dynamic client registration (RFC 7591). The client ID contains the registration, so that
// strangers cannot fill the store.
func (s *Service) serveRegister(x *httpapi.Exchange, st site) *httpapi.Problem {
	var c client
	if json.Unmarshal(x.Body, &c) != nil {
		return invalidClientMetadata.problem("the body must be a JSON object with client metadata")
	}
	// Some apps also list a URI with their own scheme, and fall back to the others.
	uris := slices.DeleteFunc(c.RedirectURIs, func(uri string) bool { return parseRedirectURI(uri) == nil })
	if len(uris) == 0 || len(strings.Join(uris, "")) > maxRedirectBytes {
		return invalidRedirectURI.problem("redirect_uris must list HTTPS or loopback URLs without a fragment, of 1,024 bytes in all")
	}
	name := displayName(c.Name)
	x.Ctx.SetStatusCode(fasthttp.StatusCreated)
	return writeJSON(x, &oauthex.ClientRegistrationResponse{
		ClientID: s.sign(st.tenant, useClientID, 0, claims{Name: name, RedirectURIs: uris}),
		ClientRegistrationMetadata: oauthex.ClientRegistrationMetadata{
			ClientName:              name,
			RedirectURIs:            uris,
			TokenEndpointAuthMethod: publicClient,
			GrantTypes:              grantTypes,
			ResponseTypes:           []string{"code"},
		},
	})
}

// findClient returns the client with the given ID. A download counts toward the share of asker.
func (s *Service) findClient(t *tenancy.Tenant, asker limiter.Party, id string) (client, error) {
	if strings.HasPrefix(id, "https://") {
		return fetchClient(s.Transport(asker), id)
	}
	registered, ok := s.verify(t, useClientID, id)
	if !ok {
		return client{}, errAgentRequestInvalid.With("client_id is unknown")
	}
	return client{ID: id, Name: registered.Name, RedirectURIs: registered.RedirectURIs}, nil
}

// fetchClient downloads a client ID metadata document. It needs no cache, because it runs once for each approval.
func fetchClient(transport http.RoundTripper, id string) (c client, _ error) {
	ctx, cancel := context.WithTimeout(context.Background(), fetchTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, id, nil)
	if err != nil || !isDocumentURL(req.URL) || strings.Contains(id, "#") {
		return c, errAgentRequestInvalid.With("client_id must be an HTTPS URL with a path, and without credentials, dot segments or a fragment")
	}
	req.Header.Set("Accept", "application/json")
	// One error for every failure reveals nothing about the server's network.
	unavailable := errAgentMetadataUnavailable.With(req.URL.Hostname())
	resp, err := transport.RoundTrip(req) // It follows no redirects.
	if err != nil {
		return c, unavailable
	}
	defer resp.Body.Close() //nolint:errcheck // The body is only read.
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxFormBytes+1))
	switch {
	case err != nil, resp.StatusCode != http.StatusOK:
		return c, unavailable
	case len(body) > maxFormBytes, json.Unmarshal(body, &c) != nil, c.ID != id, c.Name == "":
		return c, errAgentRequestInvalid.With("the metadata document must be JSON of at most 16 KiB, with a client_name and its own URL as client_id")
	case cmp.Or(c.AuthMethod, publicClient) != publicClient && !slices.Contains(c.AuthMethods, publicClient):
		return c, errAgentRequestInvalid.With("token_endpoint_auth_method must be none")
	}
	return c, nil
}

func isDocumentURL(u *url.URL) bool {
	isDots := func(segment string) bool { return segment == "." || segment == ".." }
	return u.Hostname() != "" && u.User == nil && u.Path != "" && !slices.ContainsFunc(strings.Split(u.Path, "/"), isDots)
}

// parseRedirectURI returns nil unless uri is an HTTPS URL or a loopback HTTP URL. Its host must be ASCII, so that the user
// cannot mistake it for another.
func parseRedirectURI(uri string) *url.URL {
	u, err := url.Parse(uri)
	switch {
	case err != nil, u.Hostname() == "", u.User != nil, strings.ContainsAny(uri, `#\`):
	case strings.ContainsFunc(u.Host, func(r rune) bool { return r > unicode.MaxASCII }):
	case u.Scheme == "https", u.Scheme == "http" && isLoopback(u.Hostname()):
		return u
	}
	return nil
}

// redirectURI returns uri if the client has registered it, or nil. A loopback URI may have any port (RFC 8252, section 7.3).
func (c client) redirectURI(uri string) *url.URL {
	asked := parseRedirectURI(uri)
	if asked == nil || slices.Contains(c.RedirectURIs, uri) {
		return asked
	}
	for _, registered := range c.RedirectURIs {
		u := parseRedirectURI(registered)
		if u == nil || u.Scheme != "http" || u.Hostname() != asked.Hostname() {
			continue
		}
		u.Host = asked.Host
		if u.String() == uri {
			return asked
		}
	}
	return nil
}

// displayName returns a client's name on one line, without invisible characters.
func displayName(name string) string {
	visible := strings.Map(func(r rune) rune {
		if unicode.IsGraphic(r) {
			return r
		}
		return ' '
	}, name)
	return entity.Truncate(strings.Join(strings.Fields(visible), " "), feature.MaxAgentNameBytes)
}
