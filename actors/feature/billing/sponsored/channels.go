package sponsored

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

var channelTopics = entity.OneRow[pb.ChannelTopic]()

func getTopic(v *entity.View, _ *pb.GetChannelTopicRequest) (*pb.GetChannelTopicResponse, error) {
	if _, err := requireSubscriber(v); err != nil {
		return nil, err
	}
	row, _ := channelTopics.Get(v)
	return &pb.GetChannelTopicResponse{Topic: row.GetTopic(), Language: row.GetLanguage(), MinSubscribers: threshold(v)}, nil
}

// threshold returns sponsored_min_subscribers, or 0 if the tenant shows no ads.
func threshold(v entity.Viewer) uint32 {
	if !conversation.ShowsAds(v) {
		return 0
	}
	return uint32(minSubscribers.Of(v))
}

func setTopic(tx *entity.Tx, req *pb.SetChannelTopicRequest) (*pb.SetChannelTopicResponse, error) {
	me, err := requireSubscriber(tx)
	if err != nil {
		return nil, err
	}
	if err := conversation.RequireRight(tx, me, pb.Right_CHANGE_SETTINGS); err != nil {
		return nil, err
	}
	if req.Topic != 0 && !isTopic(req.Topic) {
		return nil, entity.ErrFieldInvalid.With("topic", "must be a known topic")
	}
	if err := validateLanguage(req.Language); err != nil {
		return nil, err
	}
	channelTopics.Put(tx, &pb.ChannelTopic{Topic: req.Topic, Language: req.Language})
	return &pb.SetChannelTopicResponse{}, nil
}

func requireSubscriber(v entity.Viewer) (*pb.Member, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	return me, conversation.RequireChannel(v)
}

func isTopic(t pb.ChannelTopic_Topic) bool {
	return t != 0 && pb.ChannelTopic_Topic_name[int32(t)] != ""
}

func validateLanguage(code string) error {
	if code != "" && !isLanguage(code) {
		return entity.ErrFieldInvalid.With("language", "must be an ISO 639-1 code such as en")
	}
	return nil
}

func placement(v *entity.View, _ *pb.AdPlacementRequest) (*pb.AdPlacementResponse, error) {
	info := conversation.Of(v)
	if info.GetType() != pb.Conversation_CHANNEL || !conversation.IsPublic(v) || int(info.Members) < minSubscribers.Of(v) {
		return nil, conversation.ErrNotFound
	}
	row, _ := channelTopics.Get(v)
	return &pb.AdPlacementResponse{Topic: row.GetTopic(), Language: row.GetLanguage()}, nil
}
