package sim

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// Assistant returns an assistant for a policy, which can be granted everything.
func Assistant(name string) *pb.AssistantItem {
	return &pb.AssistantItem{
		UserId: entity.AssistantPrefix + name, Name: name, Model: "small", Provider: "Models Ltd",
		Scopes: []pb.Grant_Scope{pb.Grant_CONVERSATION, pb.Grant_MESSAGES, pb.Grant_TAGS, pb.Grant_AREA, pb.Grant_RECOMMENDATIONS},
	}
}
