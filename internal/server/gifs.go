package server

import (
	"fmt"
	"strings"

	"kith.example/gateway/httpapi"
	"kith.example/internal/service/gifs"
	"kith.example/storage/keyfile"
)

func (n *Node) gifService() service {
	var s *gifs.Service
	return service{
		Open: func() (err error) {
			deps := gifs.Deps{Config: n.Config.GIFs, Secret: n.DB.Secret(), Pool: n.outbound, Limiter: n.Tenants.Limiter(), Log: n.Log}
			if deps.KeyFile != "" {
				key, err := keyfile.ReadPrivate(deps.KeyFile)
				if err != nil {
					return fmt.Errorf("read gifs.key_file: %w", err)
				}
				deps.Key = strings.TrimSpace(string(key))
			}
			s, err = gifs.New(deps)
			return err
		},
		Mount: func(h *httpapi.Server) error { return s.Mount(h) },
		Stop:  infallible(func() { s.Stop() }), StopAt: stopRequests,
	}
}
