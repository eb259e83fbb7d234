package mcpserver

import (
	"net/url"

	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
	"kith.example/gateway/httpapi"
)

// Errors that clients can receive.
var (
	errAgentRequestInvalid = entity.DefineError(entity.Invalid, "agent_request_invalid",
		"the agent's request is not valid: {problem}")
	errAgentMetadataUnavailable = entity.DefineError(entity.Invalid, "agent_metadata_unavailable",
		"the agent's description could not be loaded from {host}; try again later")
	errAgentTokenInvalid = entity.DefineError(entity.Unauthorized, "agent_token_invalid",
		"the agent's token is missing, expired or revoked")
)

// An oauthCode is an error code of RFC 6749, 7591 or 8707.
type oauthCode string

// problem returns the response for an invalid request to an OAuth endpoint.
func (code oauthCode) problem(description string) *httpapi.Problem {
	p := httpapi.ProblemOf(errAgentRequestInvalid.With(description))
	p.Status = fasthttp.StatusBadRequest
	p.Extra = code
	return p
}

// response returns the parameters of an error that is sent to a redirect URI.
func (code oauthCode) response(description string) url.Values {
	return url.Values{"error": {string(code)}, "error_description": {description}}
}

const (
	invalidRequest          oauthCode = "invalid_request"
	invalidGrant            oauthCode = "invalid_grant"
	unsupportedResponseType oauthCode = "unsupported_response_type"
	invalidTarget           oauthCode = "invalid_target"
	unsupportedGrantType    oauthCode = "unsupported_grant_type"
	invalidRedirectURI      oauthCode = "invalid_redirect_uri"
	invalidClientMetadata   oauthCode = "invalid_client_metadata"
	unavailable             oauthCode = "temporarily_unavailable"
)

// writeOAuthError writes an error in the format of RFC 6749, section 5.2.
func writeOAuthError(x *httpapi.Exchange, p *httpapi.Problem) {
	code, ok := p.Extra.(oauthCode)
	switch {
	case ok:
	case isTransient(p):
		code = unavailable
	default:
		code = invalidRequest
	}
	_ = x.WriteJSON(map[string]any{"error": code, "error_description": p.Detail}) // Strings always encode.
}

// isTransient reports whether the same request may succeed later.
func isTransient(p *httpapi.Problem) bool {
	return p.Status == fasthttp.StatusTooManyRequests || p.Status >= fasthttp.StatusInternalServerError
}
