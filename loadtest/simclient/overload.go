package simclient

import "kith.example/actors/entity"

// dropRejected gives up a call or a message that an overloaded server did not run, and reports whether the
// test may continue. The oracle reports a violation if such a message is delivered.
func (u *User) dropRejected(id, code uint32) bool {
	isOverload := code == entity.Overloaded.Wire() || code == entity.Exhausted.Wire() // A nearly full pool reports an exceeded share.
	if !isOverload || u.conversation.config.Rejected == nil {
		return false
	}
	rejected := u.conversation.config.Rejected
	if c, ok := u.calls[id]; ok {
		delete(u.calls, id)
		return rejected(c.method)
	}
	if id < FirstID || !rejected("Messages.Send") {
		return false
	}
	sender, n := u.senderOf(id)
	if !sender.conversation.Checker.Withdraw(sender.member, n) {
		return false
	}
	sender.unacked--
	sender.AddSlots(0)
	return true
}
