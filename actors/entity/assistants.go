package entity

import (
	"strings"

	"kith/actors/pb"
)

// An assistant is a user for whom a model answers. It is a member of conversations like a person. Its own entity has no
// rows and gets no tells, so that there is no list of who talks to it, and no entity through which all of them pass.

// AssistantPrefix begins the user id of an assistant. Nobody can sign in with such an id.
const AssistantPrefix = "assistant~"

// FirstAssistant is the least number of an assistant. They have the last 2^24 of those of users, so that a number says whose it is.
const FirstAssistant = 1<<NumberBits - 1<<24

// IsAssistant reports whether a user id is reserved for an assistant, whether there is one or not.
func IsAssistant(userID string) bool { return strings.HasPrefix(userID, AssistantPrefix) }

// IsAssistant reports whether the Ref is that of such a user id.
func (r Ref) IsAssistant() bool { return r.Kind == pb.Kind_USER && r.ID >= FirstAssistant }

// AsAssistant runs a part of a Step in the name of an assistant: it is the caller for hooks, and the author of events.
func (tx *Tx) AsAssistant(userID string, do func()) {
	if !IsAssistant(userID) {
		panic("entity: a Step cannot act in the name of a person who has not called it")
	}
	caller := tx.caller
	defer func() { tx.caller = caller }()
	tx.caller = tx.Person(userID)
	do()
}
