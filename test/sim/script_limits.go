package sim

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// limitedUsers tracks which users are limited, from the same events as the gateway.
type limitedUsers map[entity.Ref]bool

func (l limitedUsers) update(events []*entity.Event) {
	for _, e := range events {
		switch body := e.Body.(type) {
		case *pb.AccountLimitChanged:
			l[e.Ref] = body.Limited
		case *pb.AccountErased:
			delete(l, e.Ref)
		}
	}
}
