package bench

import (
	"fmt"

	"kith.example/actors/pb"
	"kith.example/gateway/wire"
	"kith.example/loadtest/oracle"
	"kith.example/loadtest/simclient"
)

// textBytes is the size of a message's text.
const textBytes = 128

// newRules returns the rules for pairs that use a dialect.
func newRules(d wire.Dialect) *simclient.Config {
	return &simclient.Config{
		Codec: simclient.Centrifuge{Dialect: d}, Run: "0198c5a2", TextBytes: textBytes, InFlight: 8, Senders: 2, Signer: oracle.NewSigner(),
		Now: func() int64 { return 0 }, May: func() bool { return true }, Through: func() {},
	}
}

// newPair returns the nth pair of people. A user's id is also their token: see
// verifier.
func newPair(r *simclient.Config, n int) *simclient.Conversation {
	p := simclient.NewConversation(r, n, []string{fmt.Sprintf("user-%04d", 2*n), fmt.Sprintf("user-%04d", 2*n+1)})
	connect := simclient.Step{Frame: func(p *simclient.User, id uint32) ([]byte, error) { return p.Codec().Connect(id, p.Name, nil) }}
	open := simclient.Step{
		Frame: func(p *simclient.User, id uint32) ([]byte, error) {
			other := p.Conversation().Users[1-p.Member()]
			return p.Codec().Call(id, "Directs.Open", &pb.OpenDirectRequest{UserId: other.Name, RequestId: "open"})
		},
		Reply: func(p *simclient.User, data []byte) error {
			resp := &pb.OpenDirectResponse{}
			err := p.Codec().Decode(data, resp)
			p.Conversation().SetID(resp.ConversationId)
			return err
		},
	}
	for _, person := range p.Users {
		person.Script = []simclient.Step{connect, open}
	}
	return p
}

// through returns an error unless every message of a pair was acknowledged and
// delivered once and in order.
func through(p *simclient.Conversation) error {
	if owed := p.Checker.Outstanding(); owed != 0 {
		return fmt.Errorf("%s and %s: %d acknowledgements and deliveries are missing", p.Users[0].Name, p.Users[1].Name, owed)
	}
	return p.Checker.Counts().Err()
}
