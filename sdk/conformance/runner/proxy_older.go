package main

import "github.com/centrifugal/protocol"

// The numbers of the epoch fields in SyncResponse.
const (
	pageEpochField         = 7
	pagePreviousEpochField = 8
)

func (p *proxy) hideEpochs(hide bool) { p.locked(func() { p.hidesEpochs = hide }) }

func (p *proxy) isHidingEpochs() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.hidesEpochs
}

// frameWithoutEpochs encodes the reply to a sync as a server that has no epochs would. The client then stores what an
// SDK without epochs would store.
func (s *socket) frameWithoutEpochs(reply *protocol.Reply) []byte {
	if s.isJSON {
		reply.Rpc.Data = rewriteJSON(reply.Rpc.Data, func(page object) {
			delete(page, "epoch")
			delete(page, "previous_epoch")
		})
		return s.encode(reply)
	}
	reply.Rpc.Data = withoutField(reply.Rpc.Data, pageEpochField, pagePreviousEpochField)
	return s.encode(reply)
}
