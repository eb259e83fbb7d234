// Package httpapi serves every method of the registry as POST /v1/<Service>.<Method>, in JSON or
// protobuf. Callers authenticate with a bearer token (authenticate.go) or a server key (keys.go).
// Methods that need I/O, such as signing in, go to a [Handler]; the others go to an entity.
//
// A request passes through this middleware. The last function submits an entity.Call and waits for
// its result:
//
//	withMetrics ▶ withProblems ▶ WithRecovery ▶ withHeaders ▶ withFramingCheck ▶ withUpgrade ▶
//	withRoute ▶ withClientLimit ▶ withCORS ▶ dispatch ▶ withAuth ▶ withBody ▶ withRateLimit ▶
//	withRegistration ▶ serveCall
//
// Errors are sent as application/problem+json (RFC 9457), with the code and status of the
// entity.Error, as over WebSocket. Only errors in HTTP itself have other statuses.
//
// fasthttp accepts some requests that a proxy may parse differently: two body lengths, unusual
// versions, or bare line feeds. To prevent request smuggling, withFramingCheck validates the raw
// header again, and withoutPipelining reads nothing after a request until it is answered. A body
// is read only after authentication. The listener limits connections per address, including IPv6,
// and survives running out of file descriptors.
//
// Services add their own endpoints with [Server.Mount]. A [Route] chooses which of the steps after
// dispatch it shares, and can bring its own authentication and error format.
//
// [Server] also serves the web client, whose content security policy allows connections only to this
// server (static.go).
//
// [NewPlainServer] offers the connection limits and the framing checks without the API, for package adminapi.
package httpapi
