package mcpserver

import (
	"context"
	"errors"
	"testing"

	"kith.example/actors/entity"
)

func TestRequest_StopsCallingAfterTimeout(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	rq := &agentRequest{ctx: ctx} // A call would panic, because there is no exchange.
	if _, err := sendMessage(rq, sendInput{ChatID: "1", Text: "late"}); !errors.Is(err, entity.ErrServerOverloaded) {
		t.Errorf("sendMessage = %v, want %v", err, entity.ErrServerOverloaded)
	}
}
