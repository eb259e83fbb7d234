package server

import (
	"io"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/holds"
)

func (n *Node) holdService() service {
	var s *holds.Service
	return service{
		Open: func() error {
			s = holds.New(holds.Deps{Registry: n.registry, Files: n.Files, Export: n.exportForCase, Log: n.Log})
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

func (n *Node) exportForCase(to io.Writer, who entity.Caller, scope *pb.HoldScope) error {
	archive := n.newArchive(who, "", func(*entity.View) error { return nil })
	archive.Scope = scope
	return archive.Write(to)
}
