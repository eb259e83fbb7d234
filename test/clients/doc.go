// Package clients tests the built server with unmodified clients: centrifuge-go, and the npm
// package centrifuge in Node and Chromium (directory npm). The tests start the binary as an
// operator would, and connect through a TCP proxy that breaks connections. They use the kith.v1
// messages, but not the server's encoders.
//
// Other tests run bots that use unmodified Telegram libraries (directory bots).
package clients
