package sponsored

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	day = 24 * time.Hour
	// maxCampaigns limits a tenant's campaigns, because each selection reads them all.
	maxCampaigns = 100
	// maxDays limits how far ahead a campaign can end, and so the number of its daily counts.
	maxDays = 366
	// maxTextChars matches Telegram. maxNameChars keeps an advertiser's or a city's name to one line.
	maxTextChars, maxNameChars = 160, 40
	// maxLocations limits a campaign's included and excluded locations together.
	maxLocations = 50
	// maxLanguages limits a campaign's languages, because each selection compares them all.
	maxLanguages = 20
	// minCount hides small numbers of views and clicks, which could describe individual users.
	minCount = 50
)

var (
	campaigns    = entity.TableBy[pb.StoredCampaignKey]()
	lastCampaign = entity.OneRow[pb.LastCampaign]()
	dailyCounts  = entity.TableBy[pb.CampaignCountsKey]()
)

func createCampaign(tx *entity.Tx, req *pb.CreateCampaignRequest) (*pb.CreateCampaignResponse, error) {
	c := req.Campaign
	if c == nil {
		return nil, entity.ErrFieldRequired.With("campaign")
	}
	if err := validateCampaign(tx, c); err != nil {
		return nil, err
	}
	freeSlots(tx)
	if campaigns.Count(tx, nil) >= maxCampaigns {
		return nil, errTooManyCampaigns.With(maxCampaigns)
	}
	last := lastCampaign.Edit(tx)
	last.Id++
	lastCampaign.Put(tx, last)
	campaigns.Put(tx, pb.StoredCampaignKey{Campaign: last.Id}, &pb.StoredCampaign{Campaign: c})
	return &pb.CreateCampaignResponse{Id: last.Id}, nil
}

func validateCampaign(v entity.Viewer, c *pb.Campaign) error {
	return cmp.Or(
		checkPolicy(v, c),
		validateLine("advertiser", c.Advertiser, maxNameChars),
		validateLine("text", c.Text, maxTextChars),
		conversation.ValidatePreviewURL("url", c.Url),
		validateDates(c, v.Now()),
		validateTopics(c.Topics),
		validateLanguage(c.Language),
		validateLanguages(c.Languages),
		validateLocations(slices.Concat(c.Locations, c.ExcludedLocations)),
	)
}

func checkPolicy(v entity.Viewer, c *pb.Campaign) error {
	switch {
	case !conversation.ShowsAds(v):
		return errCampaignNotAllowed.With("sponsored_messages")
	case !targeting.Of(v) && (c.ByInterest || c.AudienceOnly || len(c.Locations)+len(c.ExcludedLocations) > 0):
		return errCampaignNotAllowed.With("sponsored_targeting")
	}
	return nil
}

func validateLine(field, text string, maxChars int) error {
	switch {
	case strings.TrimSpace(text) == "":
		return entity.ErrFieldRequired.With(field)
	case utf8.RuneCountInString(text) > maxChars || strings.ContainsFunc(text, unicode.IsControl):
		return entity.ErrFieldInvalid.With(field, fmt.Sprintf("must be one line of at most %d characters", maxChars))
	}
	return nil
}

func validateDates(c *pb.Campaign, now time.Time) error {
	switch {
	case c.StartsAt < 0:
		return entity.ErrFieldInvalid.With("starts_at", "must not be negative")
	case c.EndsAt <= max(c.StartsAt, now.UnixMilli()) || c.EndsAt > now.Add(maxDays*day).UnixMilli():
		return entity.ErrFieldInvalid.With("ends_at", fmt.Sprintf("must be after the start, and within the next %d days", maxDays))
	}
	return nil
}

func validateTopics(topics []pb.ChannelTopic_Topic) error {
	for i, topic := range topics {
		if !isTopic(topic) || slices.Contains(topics[:i], topic) {
			return entity.ErrFieldInvalid.With("topics", "must be known topics, without duplicates")
		}
	}
	return nil
}

func validateLanguages(codes []string) error {
	if len(codes) > maxLanguages || slices.ContainsFunc(codes, func(code string) bool { return !isLanguage(code) }) {
		return entity.ErrFieldInvalid.With("languages", fmt.Sprintf("must be at most %d ISO 639-1 codes such as en", maxLanguages))
	}
	return nil
}

func validateLocations(locations []string) error {
	if len(locations) > maxLocations {
		return entity.ErrFieldInvalid.With("locations", fmt.Sprintf("must have at most %d items", maxLocations))
	}
	for _, location := range locations {
		city, country, _ := strings.Cut(location, ", ")
		isCity := isCountry(country) && validateLine("locations", city, maxNameChars) == nil
		if !isCity && !isCountry(location) {
			return entity.ErrFieldInvalid.With("locations", `must be countries such as "GB", or cities such as "Leeds, GB"`)
		}
	}
	return nil
}

func pauseCampaign(tx *entity.Tx, req *pb.PauseCampaignRequest) (*pb.PauseCampaignResponse, error) {
	key := pb.StoredCampaignKey{Campaign: req.Id}
	row := campaigns.Edit(tx, key)
	if row.Campaign == nil {
		return nil, errCampaignNotFound
	}
	row.Paused = req.Paused
	campaigns.Put(tx, key, row)
	reportDelivery(tx, req.Id, row, false)
	return &pb.PauseCampaignResponse{}, nil
}

func deleteCampaign(tx *entity.Tx, req *pb.DeleteCampaignRequest) (*pb.DeleteCampaignResponse, error) {
	row, _ := campaigns.Get(tx, pb.StoredCampaignKey{Campaign: req.Id})
	if !tx.IsTell() { // A tell comes from the buyer, whose order has already ended.
		reportDelivery(tx, req.Id, row, true)
	}
	if row.GetPrepayment() == nil && row.GetAudienceSize() > 0 {
		deleteAudience(tx, req.Id)
	}
	removeCampaign(tx, req.Id)
	return &pb.DeleteCampaignResponse{}, nil
}

func removeCampaign(tx *entity.Tx, id uint64) {
	campaigns.Delete(tx, pb.StoredCampaignKey{Campaign: id})
	dailyCounts.DeleteAll(tx, pb.CampaignCountsByCampaign(id))
}

func listCampaigns(v *entity.View, _ *pb.ListCampaignsRequest) (*pb.ListCampaignsResponse, error) {
	resp := &pb.ListCampaignsResponse{MinSubscribers: threshold(v), Targeting: targeting.Of(v)}
	for key, row := range campaigns.Scan(v, nil) {
		resp.Items = append(resp.Items, itemOf(v, key.Campaign, row))
	}
	return resp, nil
}

func itemOf(v entity.Viewer, id uint64, row *pb.StoredCampaign) *pb.CampaignItem {
	item := &pb.CampaignItem{Id: id, Campaign: row.Campaign, Status: statusOf(v, id, row), Prepaid: row.Prepayment != nil}
	if p := row.Prepayment; p.GetMaxViewers() > 0 {
		item.BuyerId = p.BuyerId
		item.Budget = p.Budget
		item.Spent = p.Budget * int64(billedViewers(v, id, p)) / int64(p.MaxViewers)
		item.Currency = p.Currency
	}
	return item
}

func statusOf(v entity.Viewer, id uint64, row *pb.StoredCampaign) pb.CampaignItem_Status {
	switch c, now := row.Campaign, v.Now().UnixMilli(); {
	case row.Prepayment != nil && billedViewers(v, id, row.Prepayment) == row.Prepayment.MaxViewers:
		return pb.CampaignItem_SPENT
	case now >= c.EndsAt:
		return pb.CampaignItem_ENDED
	case row.Paused:
		return pb.CampaignItem_PAUSED
	case row.BuyerSuspended:
		return pb.CampaignItem_BUYER_SUSPENDED
	case row.InReview:
		return pb.CampaignItem_IN_REVIEW
	case checkPolicy(v, c) != nil:
		return pb.CampaignItem_DISABLED
	case c.AudienceOnly && row.Prepayment == nil && int(row.AudienceSize) < minAudience.Of(v): // An order's is checked at payment.
		return pb.CampaignItem_AUDIENCE_TOO_SMALL
	case now < c.StartsAt:
		return pb.CampaignItem_SCHEDULED
	}
	return pb.CampaignItem_RUNNING
}

func addCounts(tx *entity.Tx, req *pb.AddCampaignCountsRequest) (*pb.AddCampaignCountsResponse, error) {
	for _, e := range req.Entries {
		if !campaigns.Has(tx, pb.StoredCampaignKey{Campaign: e.Id}) {
			continue
		}
		key := pb.CampaignCountsKey{Campaign: e.Id, Day: uint32(tx.Now().UnixMilli() / day.Milliseconds())}
		row := dailyCounts.Edit(tx, key)
		row.Views += e.Counts.GetViews()
		row.Clicks += e.Counts.GetClicks()
		row.Reports += e.Counts.GetReports()
		dailyCounts.Put(tx, key, row)
		addViewers(tx, e.Id, e.NewViewers)
	}
	return &pb.AddCampaignCountsResponse{}, nil
}

func stats(v *entity.View, req *pb.CampaignStatsRequest) (*pb.CampaignStatsResponse, error) {
	if !campaigns.Has(v, pb.StoredCampaignKey{Campaign: req.Id}) {
		return nil, errCampaignNotFound
	}
	resp := &pb.CampaignStatsResponse{MinCount: minCount}
	for key, row := range dailyCounts.Scan(v, pb.CampaignCountsByCampaign(req.Id)) {
		resp.Days = append(resp.Days, &pb.CampaignStatsResponse_Day{
			Date:   time.UnixMilli(int64(key.Day) * day.Milliseconds()).UTC().Format(time.DateOnly),
			Counts: &pb.CampaignCounts{Views: suppressSmall(row.Views), Clicks: suppressSmall(row.Clicks), Reports: row.Reports},
		})
	}
	return resp, nil
}

func suppressSmall(count uint64) uint64 {
	if count < minCount {
		return 0
	}
	return count
}
