package server

import (
	"kith.example/actors/host"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/holds"
)

func (n *Node) holdService() service {
	var s *holds.Service
	return service{
		Open: func() error {
			s = holds.New(holds.Deps{Registry: n.registry, Files: n.Files, Export: n.Archiver.WriteForCase, Log: n.Log})
			return nil
		},
		Consumers: func() map[string]host.Consumer { return map[string]host.Consumer{"holds": s} },
		Mount:     func(h *httpapi.Server) error { return s.Mount(h) },
		Start: func() error {
			s.Serve(n.Host)
			return nil
		},
		Stop: infallible(func() { s.Stop() }),
	}
}
