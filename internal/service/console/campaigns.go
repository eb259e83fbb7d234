package console

import (
	"context"
	"encoding/json"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

type campaignRequest struct {
	tenantRequest
	ID uint64 `json:"id"`
}

type createCampaignRequest struct {
	tenantRequest
	Campaign json.RawMessage `json:"campaign"` // a pb.Campaign
}

type pauseCampaignRequest struct {
	campaignRequest
	Paused bool `json:"paused"`
}

type audienceRequest struct {
	campaignRequest
	Hashes []string `json:"hashes"`
}

func (c *Console) campaigns(operator string, req tenantRequest) (json.RawMessage, error) {
	return c.callAsTenant(operator, req, &pb.ListCampaignsRequest{})
}

func (c *Console) createCampaign(operator string, req createCampaignRequest) (json.RawMessage, error) {
	if req.Campaign == nil {
		return nil, entity.ErrFieldRequired.With("campaign")
	}
	campaign := &pb.Campaign{}
	if err := wire.UnmarshalJSON(req.Campaign, campaign); err != nil {
		return nil, err
	}
	return c.changeCampaign(operator, req.tenantRequest, "campaign.create", &pb.CreateCampaignRequest{Campaign: campaign})
}

func (c *Console) pauseCampaign(operator string, req pauseCampaignRequest) (json.RawMessage, error) {
	action := "campaign.resume"
	if req.Paused {
		action = "campaign.pause"
	}
	return c.changeCampaign(operator, req.tenantRequest, action, &pb.PauseCampaignRequest{Id: req.ID, Paused: req.Paused})
}

func (c *Console) deleteCampaign(operator string, req campaignRequest) (json.RawMessage, error) {
	return c.changeCampaign(operator, req.tenantRequest, "campaign.delete", &pb.DeleteCampaignRequest{Id: req.ID})
}

func (c *Console) addAudience(operator string, req audienceRequest) (json.RawMessage, error) {
	return c.changeCampaign(operator, req.tenantRequest, "campaign.audience", &pb.AddCampaignAudienceRequest{Id: req.ID, Hashes: req.Hashes})
}

func (c *Console) campaignStats(operator string, req campaignRequest) (json.RawMessage, error) {
	c.FlushAdCounts(context.Background())
	return c.callAsTenant(operator, req.tenantRequest, &pb.CampaignStatsRequest{Id: req.ID})
}

// changeCampaign is like callAsTenant, but first writes an audit entry.
func (c *Console) changeCampaign(operator string, of tenantRequest, action string, req proto.Message) (json.RawMessage, error) {
	t, err := c.tenant(operator, of)
	if err != nil {
		return nil, err
	}
	if err := t.audit(action, ""); err != nil {
		return nil, err
	}
	return c.callAsTenant(operator, of, req)
}

// callAsTenant returns a method's reply as JSON. It writes no audit entry, so the reply must contain no
// personal data.
func (c *Console) callAsTenant(operator string, of tenantRequest, req proto.Message) (json.RawMessage, error) {
	t, err := c.tenant(operator, of)
	if err != nil {
		return nil, err
	}
	reply, err := t.call("", req)
	if err != nil {
		return nil, err
	}
	return wire.AppendJSON(nil, reply)
}
