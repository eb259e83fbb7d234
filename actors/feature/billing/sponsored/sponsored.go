// Package sponsored implements ads in large public channels: campaigns, channel topics, audiences and daily
// counts. It gathers the inputs for package adselect, which makes the choice. internal/service/sponsored
// looks up locations and batches the counts.
package sponsored

import (
	"kith/actors/entity"
	"kith/actors/policy"
)

// Feature registers the Sponsored and Campaigns services.
var Feature = entity.Feature{Name: "sponsored", Parts: []entity.Part{
	entity.Query(getTopic),
	entity.Command(setTopic),
	entity.Query(placement),

	entity.Query(targetable),
	entity.Query(selectMessage),
	entity.Command(hide),

	entity.Command(createCampaign),
	entity.Command(pauseCampaign),
	entity.Command(deleteCampaign),
	entity.Query(listCampaigns),
	entity.Command(addCounts),
	entity.Query(stats),

	entity.Command(addAudience),
	entity.Query(matchNumber),
	entity.Command(joinAudience),
}}

var (
	targeting = policy.NewBool("sponsored_targeting", false, policy.Setting[bool]{
		About: "also lets campaigns target users by the location of their IP address, the topics of their large public channels, and " +
			"uploaded hashes of phone numbers. It requires sponsored_messages."})
	minSubscribers = policy.NewInt("sponsored_min_subscribers", 1000, policy.Setting[int]{Unit: "members", Min: 1, Max: 10_000_000,
		Profiles: map[string]int{"dev": 2},
		Promised: map[string][2]int{"chatters": {1000, 10_000_000}},
		About:    "is the size from which a public channel has sponsored messages. The default matches Telegram."})
	minAudience = policy.NewInt("sponsored_min_audience", 1000, policy.Setting[int]{Unit: "people", Min: 2, Max: 1_000_000,
		Promised: map[string][2]int{"chatters": {1000, 1_000_000}},
		About:    "is the number of users that an uploaded audience must match before its campaign runs, so that an ad cannot single out a person."})
)
