package main

import (
	"testing"

	"github.com/anishathalye/porcupine"
)

func TestLogModel_AcceptsOnlyLinearizableHistories(t *testing.T) {
	type history = []porcupine.Operation
	sent := func(call, end int64, text string, seq uint64) porcupine.Operation {
		return porcupine.Operation{Call: call, Return: end, Input: send(text), Output: seq}
	}
	saw := func(call, end int64, newestFirst ...message) porcupine.Operation {
		var latest tail
		copy(latest[:], newestFirst)
		return porcupine.Operation{Call: call, Return: end, Input: read{}, Output: latest}
	}
	a := message{1, "a"}
	b := message{2, "b"}
	unknown := porcupine.Operation{Call: 0, Return: never, Input: send("a")}
	for name, c := range map[string]struct {
		history history
		want    bool
	}{
		"sequential":           {history{sent(0, 1, "a", 1), sent(2, 3, "b", 2), saw(4, 5, b, a)}, true},
		"concurrent sends":     {history{sent(0, 3, "b", 2), sent(1, 2, "a", 1)}, true},
		"read during a send":   {history{sent(0, 5, "a", 1), saw(1, 2), saw(3, 4, a)}, true},
		"unknown send is lost": {history{unknown, sent(1, 2, "b", 1), saw(3, 4, message{1, "b"})}, true},
		"unknown send is late": {history{unknown, saw(1, 2), sent(3, 4, "b", 2), saw(5, 6, b, a)}, true},
		"stale read":           {history{sent(0, 1, "a", 1), saw(2, 3)}, false},
		"read goes back":       {history{unknown, saw(1, 2, a), saw(3, 4)}, false},
		"seq is reused":        {history{sent(0, 2, "a", 1), sent(1, 3, "b", 1)}, false},
		"sends are reordered":  {history{sent(0, 1, "b", 2), sent(2, 3, "a", 1)}, false},
		"send is duplicated":   {history{unknown, saw(1, 2, message{2, "a"}, a)}, false},
	} {
		if got := porcupine.CheckOperations(logModel, c.history); got != c.want {
			t.Errorf("%s: linearizable = %v, want %v", name, got, c.want)
		}
	}
}
