package demo

import (
	"context"
	"slices"

	"kith.example/actors/pb"
)

// createCampaign gives the built-in script's channel a topic and a matching ad, if the tenant shows ads.
func (t *Town) createCampaign(ctx context.Context) error {
	channel := t.chats[slices.IndexFunc(t.chats, func(c *chat) bool { return c.Kind == "channel" })]
	owner := channel.With[0]
	current := &pb.GetChannelTopicResponse{}
	err := t.call(ctx, owner, "Sponsored.GetTopic", &pb.GetChannelTopicRequest{ConversationId: channel.id}, current)
	if err != nil || current.MinSubscribers == 0 {
		return err
	}
	topic := &pb.SetChannelTopicRequest{ConversationId: channel.id, Topic: pb.ChannelTopic_TRAVEL, Language: "en"}
	if err := t.call(ctx, owner, "Sponsored.SetTopic", topic, &pb.SetChannelTopicResponse{}); err != nil {
		return err
	}
	return t.CallAdmin("/admin/campaigns/create", map[string]any{"campaign": map[string]any{
		"advertiser": "Lighthouse Tours",
		"text":       "See the seals from the water. Boats leave the north pier every day at 10 and 2.",
		"url":        "https://example.com/tours",
		"topics":     []string{topic.Topic.String()},
		"ends_at":    t.Now().AddDate(0, 6, 0).UnixMilli(),
	}})
}
