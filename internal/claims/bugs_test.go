package claims_test

import (
	"slices"
	"strings"
	"testing"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
)

// bugs has hooks that misuse data, for the fault "bug NAME".
var bugs = map[string]entity.Part{
	// This hook copies each message into a row that ad selection reads.
	"log-messages": entity.After(func(tx *entity.Tx, sent *pb.MessageSent) error {
		topics := entity.OneRow[pb.ChannelTopic]()
		row := topics.Edit(tx)
		row.Language = conversation.PlainText(sent.Content)
		topics.Put(tx, row)
		return nil
	}),
	"topic-from-messages": entity.After(func(tx *entity.Tx, sent *pb.MessageSent) error {
		if strings.Contains(conversation.PlainText(sent.Content), "food") {
			entity.OneRow[pb.ChannelTopic]().Put(tx, &pb.ChannelTopic{Topic: pb.ChannelTopic_FOOD})
		}
		return nil
	}),
}

// registryWith returns a registry with the bug that fault names, or usual if it names none.
func registryWith(t *testing.T, usual *entity.Registry, fault string) *entity.Registry {
	name, ok := strings.CutPrefix(fault, "bug ")
	if !ok {
		return usual
	}
	reg, err := entity.New(append(slices.Clone(feature.All), entity.Feature{Name: "bug", Parts: []entity.Part{bugs[name]}})...)
	must(t, err)
	return reg
}
