package features_test

import (
	"regexp"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
)

// notMessageSeqs lists the fields whose names suggest a message's seq, and why they need no if_lost option.
var notMessageSeqs = []string{
	"Cases.Approve seen_seq", "Cases.Decide seen_seq", // a case's own log
	"Imports.Replies seq",                                   // an import reads the seq just before it uses it
	"Mailbox.Ack through", "Notices.MarkPeopleSeen through", // not a conversation's log
}

func TestEpochs_EverySeqOfCommandIsChecked(t *testing.T) {
	t.Parallel()
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	namesSeq := regexp.MustCompile(`(^|_)seqs?$|^through$|^reply$`)
	for _, m := range reg.Methods() {
		fields := m.New().ProtoReflect().Descriptor().Fields()
		for i := 0; i < fields.Len() && m.IsPublic() && !m.ReadOnly(); i++ {
			f := fields.Get(i)
			name := m.Name + " " + string(f.Name())
			if namesSeq.MatchString(string(f.Name())) && !proto.HasExtension(f.Options(), pb.E_IfLost) && !slices.Contains(notMessageSeqs, name) {
				t.Errorf("%s needs the if_lost option, or a restore can make it name another message", name)
			}
		}
	}
}
