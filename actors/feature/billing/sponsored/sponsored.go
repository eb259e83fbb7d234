// Package sponsored implements ads in large public channels: campaigns, channel topics, audiences and daily
// counts. It gathers the inputs for package adselect, which makes the choice. internal/service/sponsored
// looks up locations and batches the counts.
//
// Users can also buy ads. An order stays on the advertiser's entity, a case reviews each version of its ad, and
// the tenant's entity gets a campaign once the order is paid.
// The card is only authorized before the review, so a rejection needs no refund.
package sponsored

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
)

// Feature registers the Sponsored, Campaigns and Ads services.
var Feature = entity.Feature{Name: "sponsored", Parts: []entity.Part{
	entity.Query(getTopic),
	entity.Command(setTopic),
	entity.Query(placement),

	entity.Query(targetable),
	entity.Query(selectMessage),
	entity.Command(hide),
	entity.Command(markSeen),
	entity.Before(beforeConnectDevice),

	entity.Command(createCampaign),
	entity.Command(pauseCampaign),
	entity.Command(deleteCampaign),
	entity.Query(listCampaigns),
	entity.Command(addCounts),
	entity.Query(stats),

	entity.Command(addAudience),
	entity.Query(matchNumber),
	entity.Command(addMatches),
	entity.Command(deleteMatches),
	entity.Command(joinAudience),
	entity.Command(leaveAudience),

	entity.Query(listAds),
	entity.Command(createAd),
	entity.Command(editAd),
	entity.Command(deleteAd),
	entity.Command(addAdAudience),
	entity.Command(closeAudience),
	entity.Command(countMatch),
	entity.After(onAccountErased),
	entity.After(onSanctionImposed),
	entity.After(onSanctionLifted),
	entity.Before(beforeExpireSanction),

	entity.Query(payable),
	entity.Query(pendingPayments),
	entity.Command(recordPayment),
	entity.Command(pollPayments),
	entity.ConsumedBy(entity.Consumer{Name: "ads", Events: []proto.Message{&pb.AdPaymentDue{}}}),

	entity.Command(openReview),
	entity.Command(cancelReview),
	entity.Command(recordReview),
	trust.DefineOutcome(pb.CaseDecision_APPROVE_AD, reviewOutcome(true)),
	trust.DefineOutcome(pb.CaseDecision_REJECT_AD, reviewOutcome(false)),

	entity.Command(publish),
	entity.Command(recordDelivery),
}}

var (
	targeting = policy.NewBool("sponsored_targeting", false, policy.Setting[bool]{
		About: "also lets campaigns target users by the location of their IP address or phone prefix, the topics of their large public " +
			"channels, and uploaded hashes of phone numbers. It requires sponsored_messages."})
	price = policy.NewInt("sponsored_price", 100, policy.Setting[int]{Unit: "minor currency units", Min: 1, Max: 10_000_000,
		About: "is what an advertiser pays for 100 viewers, such as 100 for $1.00. A new price applies only to new orders."})
	minSubscribers = policy.NewInt("sponsored_min_subscribers", 1000, policy.Setting[int]{Unit: "members", Min: 1, Max: 10_000_000,
		Profiles: map[string]int{"dev": 2},
		Promised: map[string][2]int{"chatters": {1000, 10_000_000}},
		About:    "is the size from which a public channel has sponsored messages. The default matches Telegram."})
	minAudience = policy.NewInt("sponsored_min_audience", 1000, policy.Setting[int]{Unit: "people", Min: 2, Max: 1_000_000,
		Promised: map[string][2]int{"chatters": {1000, 1_000_000}},
		About:    "is the number of users that an uploaded audience must match before its campaign runs, so that an ad cannot single out a person."})
)
