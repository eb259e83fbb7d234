// Package api contains the messages, events and methods of Kith's public API. They are generated from
// sdk/proto.
package api

import (
	"slices"
	"strings"
)

// A Method is an API method with its request and response types, such as [MessagesSend].
type Method[Req, Res any] struct{ MethodInfo }

// MethodInfo describes how a method is called.
type MethodInfo struct {
	Name      string // For example, "Messages.Send".
	Query     bool   // The method only reads data.
	HTTPOnly  bool   // The method is unavailable over WebSocket.
	Open      bool   // The method needs no token.
	Always    bool   // Users with unmet requirements can call the method over HTTP.
	ServerKey bool   // The method requires a server key.
}

// LookupMethod returns the method with the given name, and reports whether it exists.
func LookupMethod(name string) (MethodInfo, bool) {
	i, found := slices.BinarySearchFunc(methods, name, func(m *MethodInfo, name string) int { return strings.Compare(m.Name, name) })
	if !found {
		return MethodInfo{}, false
	}
	return *methods[i], true
}
