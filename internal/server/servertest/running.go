package servertest

import (
	"strings"
	"sync"
	"testing"
)

// started maps each *Server to the name of the test that started it, until that test ends.
var started sync.Map

// Running returns the servers that t or its parents have started and not yet stopped.
func Running(t testing.TB) (running []*Server) {
	for key, test := range started.Range {
		if s := key.(*Server); strings.HasPrefix(t.Name()+"/", test.(string)+"/") {
			select {
			case <-s.Draining:
			default:
				running = append(running, s)
			}
		}
	}
	return running
}
