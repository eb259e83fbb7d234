package cluster

import (
	"kith.example/actors/cluster/mirror"
	"kith.example/storage/objects"
)

// Files returns a replicated store backed by own. It clears the incoming directory and uses it to stage
// objects received from peers.
func (n *Node) Files(own objects.Store, incoming string) (*mirror.Files, error) {
	return mirror.New(own, incoming, mirror.Node{
		DB: n.DB,
		Cluster: func() *mirror.Cluster {
			if g := n.group.Load(); g != nil {
				return &mirror.Cluster{Table: g.peers, Sets: g.sets}
			}
			return nil
		},
		SyncFiles: n.OnReconnect,
		Serve:     n.files.Store,
	})
}
