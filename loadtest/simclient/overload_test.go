package simclient

import (
	"testing"

	"kith.example/actors/entity"
	"kith.example/gateway/wire"
	"kith.example/loadtest/oracle"
)

func TestRefused_WithdrawsMessageOnlyIfExpected(t *testing.T) {
	for _, expected := range []bool{false, true} {
		c := &Conversation{
			config:  &Config{Rejected: func(string) bool { return expected }},
			Checker: oracle.NewChecker(oracle.NewSigner(), oracle.Config{Members: 2, Senders: 1, InFlight: 1}),
		}
		c.Checker.Send(0, make([]byte, oracle.MinTextBytes), 0)
		err := (&User{conversation: c}).Refused(FirstID, entity.Overloaded.Wire(), []byte(wire.ErrorMessage(entity.ErrServerOverloaded)))
		if withdrawn := c.Checker.Outstanding() == 0; withdrawn != expected || (err == nil) != expected {
			t.Errorf("expected = %v: withdrawn = %v, error = %v", expected, withdrawn, err)
		}
	}
}
