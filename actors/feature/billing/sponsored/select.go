package sponsored

import (
	"slices"
	"strings"

	"kith.example/actors/adselect"
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/phonenumber"
	"kith.example/actors/user"
)

// Finding a user's interests reads at most maxDialogsScanned rows of their chat list, and asks at most
// maxChannelsAsked conversations. Both fit within the lowest limits that a policy can set.
const maxDialogsScanned, maxChannelsAsked = 1000, 150

var (
	userCampaigns  = entity.TableBy[pb.UserCampaignKey]()
	phoneCountries = entity.OneRow[pb.PhoneCountry]()
)

func seesAds(v entity.Viewer) bool {
	return conversation.ShowsAds(v) && !user.IsPremium(v) && !user.IsMinor(v)
}

func isTargetable(v entity.Viewer) bool {
	return targeting.Of(v) && seesAds(v) && !user.ProcessingRestricted(v)
}

func targetable(v *entity.View, req *pb.AdTargetableRequest) (*pb.AdTargetableResponse, error) {
	if !isTargetable(v) {
		return &pb.AdTargetableResponse{}, nil
	}
	own, _ := userCampaigns.Get(v, pb.UserCampaignKey{Campaign: req.CampaignId})
	return &pb.AdTargetableResponse{Targetable: true, InAudience: own.GetInAudience()}, nil
}

func selectMessage(v *entity.View, req *pb.SelectSponsoredRequest) (*pb.GetSponsoredResponse, error) {
	resp := &pb.GetSponsoredResponse{}
	if !seesAds(v) {
		return resp, nil
	}
	channel := entity.AskOptional[*pb.AdPlacementResponse](v, &pb.AdPlacementRequest{ConversationId: req.ConversationId})
	if channel == nil {
		return resp, nil
	}
	list, err := entity.Ask[*pb.ListCampaignsResponse](v, &pb.ListCampaignsRequest{})
	if err != nil {
		return nil, err
	}
	var candidates []adselect.Campaign
	byID := map[uint64]*pb.CampaignItem{}
	for _, item := range list.Items {
		if item.Status != pb.CampaignItem_RUNNING || req.CampaignId != 0 && req.CampaignId != item.Id {
			continue
		}
		if own, _ := userCampaigns.Get(v, pb.UserCampaignKey{Campaign: item.Id}); !own.GetHidden() {
			candidates = append(candidates, rulesOf(item))
			byID[item.Id] = item
		}
	}
	where := adselect.Channel{Topic: adselect.Topic(channel.Topic), Language: channel.Language}
	if match, ok := adselect.Select(candidates, where, viewerOf(v, req, candidates), req.Random); ok {
		resp.Message = messageOf(byID[match.ID], match)
	}
	return resp, nil
}

func rulesOf(item *pb.CampaignItem) adselect.Campaign {
	c := item.Campaign
	rules := adselect.Campaign{
		ID: item.Id, Language: c.Language, Languages: c.Languages, Locations: c.Locations, ExcludedLocations: c.ExcludedLocations,
		ByInterest: c.ByInterest, AudienceOnly: c.AudienceOnly,
	}
	for _, topic := range c.Topics {
		rules.Topics = append(rules.Topics, adselect.Topic(topic))
	}
	return rules
}

// viewerOf returns the personal data that the candidates need, or none if the user is not targetable.
func viewerOf(v *entity.View, req *pb.SelectSponsoredRequest, candidates []adselect.Campaign) adselect.Viewer {
	if !isTargetable(v) {
		return adselect.Viewer{}
	}
	viewer := adselect.Viewer{Country: req.Country, City: req.City, PhoneCountry: phoneCountry(v)}
	for _, c := range candidates {
		if own, _ := userCampaigns.Get(v, pb.UserCampaignKey{Campaign: c.ID}); own.GetInAudience() {
			viewer.Audiences = append(viewer.Audiences, c.ID)
		}
	}
	if slices.ContainsFunc(candidates, func(c adselect.Campaign) bool { return c.ByInterest }) {
		viewer.Subscriptions = subscribedTopics(v)
	}
	return viewer
}

// phoneCountry returns the country of the user's phone prefix, or "". The label of a credential starts with the
// prefix, so the built-in sign-in needs no other record of it.
func phoneCountry(v entity.Viewer) string {
	if credential := user.Credential(v, pb.Credential_PHONE); credential != nil {
		prefix, _, _ := strings.Cut(credential.Label, "…")
		return phonenumber.CountryOfPrefix(prefix)
	}
	row, _ := phoneCountries.Get(v)
	return row.GetCountry()
}

// beforeConnectDevice stores the country of the phone number in a token, or deletes it if the user is not targetable.
func beforeConnectDevice(tx *entity.Tx, req *pb.ConnectDeviceRequest) error {
	if req.PhoneNumber == 0 {
		return nil
	}
	country := ""
	if isTargetable(tx) {
		country = phonenumber.CountryOfPrefix(phonenumber.Format(req.PhoneNumber))
	}
	switch old, _ := phoneCountries.Get(tx); country {
	case old.GetCountry():
	case "":
		phoneCountries.Delete(tx)
	default:
		phoneCountries.Put(tx, &pb.PhoneCountry{Country: country})
	}
	return nil
}

// subscribedTopics returns the topic of each of the user's large public channels, and 0 for their other groups
// and channels.
func subscribedTopics(v *entity.View) []adselect.Topic {
	var ids []uint64
	scanned := 0
	for key, dialog := range user.Dialogs.Scan(v, nil) {
		if !dialog.Left && dialog.Peer == "" {
			ids = append(ids, key.Conversation)
		}
		scanned++
		if scanned == maxDialogsScanned || len(ids) == maxChannelsAsked {
			break
		}
	}
	return entity.Each(v, ids, func(id uint64) adselect.Topic {
		return adselect.Topic(entity.AskOptional[*pb.AdPlacementResponse](v, &pb.AdPlacementRequest{ConversationId: id}).GetTopic())
	})
}

func messageOf(item *pb.CampaignItem, match adselect.Match) *pb.SponsoredMessage {
	c := item.Campaign
	m := &pb.SponsoredMessage{CampaignId: match.ID, Advertiser: c.Advertiser, Text: c.Text, Url: c.Url, EndsAt: c.EndsAt, Prepaid: item.Prepaid}
	for reason, applied := range []bool{
		pb.SponsoredMessage_CHANNEL_TOPIC:    match.Topic,
		pb.SponsoredMessage_CHANNEL_LANGUAGE: match.Language,
		pb.SponsoredMessage_LOCATION:         match.Location,
		pb.SponsoredMessage_INTEREST:         match.Interest,
		pb.SponsoredMessage_AUDIENCE:         match.Audience,
	} {
		if applied {
			m.Reasons = append(m.Reasons, pb.SponsoredMessage_Reason(reason))
		}
	}
	return m
}

func hide(tx *entity.Tx, req *pb.HideSponsoredRequest) (*pb.HideSponsoredResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	key := pb.UserCampaignKey{Campaign: req.Message.GetCampaignId()}
	own := userCampaigns.Edit(tx, key)
	own.Hidden = true
	own.Advertiser = req.Message.GetAdvertiser()
	own.Until = req.Message.GetEndsAt()
	userCampaigns.Put(tx, key, own)
	return &pb.HideSponsoredResponse{}, nil
}

// markSeen neither records nor counts a user whose processing is restricted.
func markSeen(tx *entity.Tx, req *pb.MarkSponsoredSeenRequest) (*pb.MarkSponsoredSeenResponse, error) {
	key := pb.UserCampaignKey{Campaign: req.Message.GetCampaignId()}
	own := userCampaigns.Edit(tx, key)
	if own.Seen || user.ProcessingRestricted(tx) {
		return &pb.MarkSponsoredSeenResponse{}, nil
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	own.Seen = true
	own.Advertiser = req.Message.GetAdvertiser()
	own.Until = req.Message.GetEndsAt()
	userCampaigns.Put(tx, key, own)
	return &pb.MarkSponsoredSeenResponse{First: true}, nil
}
