// Package auth verifies and signs the tokens that identify callers.
//
// A token is a JWT (RFC 7519) that contains a user, a device, a tenant and an expiry time. It is signed by
// the system that manages the tenant's users. A [Verifier] checks tokens against the tenant's keys,
// without any network requests. A [Cache] stores the results, because clients send the same token with
// every HTTP request and reconnect.
//
// Each key is bound to one algorithm, and a token is accepted only if its tenant has a key for the token's
// algorithm. This rules out "none" and prevents a public key from being used as an HS256 secret.
//
// [Mint] lets operators sign tokens with the key that the server generates for a tenant that has no
// configured keys.
package auth
