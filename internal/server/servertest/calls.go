package servertest

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/internal/hostcall"
)

// CallAs calls an internal method of a user's entity.
func (s *Server) CallAs(who entity.Caller, method string, req proto.Message) (proto.Message, error) {
	return hostcall.As(s.Host, who, method, req)
}

// CallOn calls an internal method of any entity.
func (s *Server) CallOn(to entity.Ref, who entity.Caller, method string, req proto.Message) (proto.Message, error) {
	return hostcall.On(s.Host, to, who, method, req)
}

// AgePurge advances the purge schedule by passed. The returned function reports whether a purge has completed since.
func (s *Server) AgePurge(passed time.Duration) (purged func() bool) {
	return s.Purger.Age(passed, s.Host.Deletions())
}
