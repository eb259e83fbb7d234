package oracle

import "testing"

func TestWithdraw_RejectedMessageMustNotArrive(t *testing.T) {
	c := NewChecker(NewSigner(), Config{Members: 2, Senders: 1, InFlight: 1, HearOwn: true})
	text := make([]byte, MinTextBytes)
	if !c.Withdraw(0, c.Send(0, text, 0)) || c.Outstanding() != 0 || c.Counts() != (Counts{}) {
		t.Fatalf("after Withdraw: %d outstanding, counts %+v", c.Outstanding(), c.Counts())
	}
	c.Delivered(1, 1, text)
	if c.Counts().Err() == nil {
		t.Error("the delivery of a rejected message is no violation")
	}
	n := c.Send(0, text, 0)
	c.Delivered(1, 1, text)
	if c.Withdraw(0, n) {
		t.Error("withdrew a delivered message")
	}
}
