// Package httpapi is the HTTP API: every method of the registry as POST
// /v1/<Service>.<Method>, in JSON or protobuf, with a bearer token. The package knows methods
// by name only to find out who calls: with a token (authenticate.go) or a server key (keys.go).
// Those with which people get a token go to a Desk (handler.go).
//
// A request passes through wrappers, each of which does one thing for all methods, and
// then reaches one handler, which turns it into an entity.Call and waits for the Result:
//
//	measured ▶ answered ▶ recovered ▶ headed ▶ framed ▶ upgraded ▶ attributed ▶ shared
//	 ▶ routed ▶ authenticated ▶ received ▶ limited ▶ registered ▶ called
//
// A refused request is answered with application/problem+json (RFC 9457). Its code and
// status are those of entity.Error, as for WebSockets. Only problems with HTTP itself
// have a status of their own.
//
// Requests are parsed by fasthttp. It accepts some requests that a proxy in front may
// read differently: with two lengths for one body, odd versions or lines that end with
// only a line feed. So framed checks the raw header again and refuses them, and withoutPipelining
// never reads what follows a request before its answer. The body is only read, by
// received, once the caller is authenticated. The connections come from a listener that
// counts them by address, also for IPv6, and keeps working when the process runs out of
// file descriptors.
//
// Files are not methods. They come by tus (uploads.go) and leave with ranges (downloads.go), also for
// players that have a link instead of a token (links.go).
//
// The AI API (ai.go) has the same wrappers, but speaks the OpenAI API, and its answers may stream.
//
// The Door also serves the files of the web client (static.go), with a content security policy
// that allows connections only to this server.
//
// Internal is the second server in this package. At a TCP address it reports whether the
// process is healthy. At a Unix socket, where the kernel identifies the user, it has the
// pages for the operator: metrics, profiles, backups. The only web page that may use any
// of them is the console, after a link from that socket (console.go).
package httpapi
