package botapi

import (
	"net/url"
	"regexp"
	"slices"
	"strings"

	"kith.example/actors/pb"
	"kith.example/internal/outbound"
)

const (
	// maxWebhookURLBytes is the longest URL that practically all servers accept.
	maxWebhookURLBytes = 2048

	// These limits are Telegram's.
	maxSecretTokenBytes       = 256
	defaultWebhookConnections = 40
	maxWebhookConnections     = 100
)

var (
	secretTokenPattern = regexp.MustCompile(`^[\w-]*$`)
	webhookPorts       = []string{"", "80", "88", "443", "8443"}
)

// WebhookInfo is the result of getWebhookInfo.
type WebhookInfo struct {
	URL                  string   `json:"url"`
	HasCustomCertificate bool     `json:"has_custom_certificate"`
	PendingUpdateCount   uint32   `json:"pending_update_count"`
	LastErrorDate        int64    `json:"last_error_date,omitempty"`
	LastErrorMessage     string   `json:"last_error_message,omitempty"`
	MaxConnections       uint32   `json:"max_connections,omitempty"`
	AllowedUpdates       []string `json:"allowed_updates,omitempty"`
}

type setWebhookParams struct {
	URL                string    `json:"url"`
	Certificate        inputFile `json:"certificate"`
	MaxConnections     int       `json:"max_connections"`
	AllowedUpdates     []string  `json:"allowed_updates"`
	DropPendingUpdates bool      `json:"drop_pending_updates"`
	SecretToken        string    `json:"secret_token"`
}

func setWebhook(r *request, p *setWebhookParams) (ok bool, err error) {
	req := &pb.SetBotWebhookRequest{Allowed: allowedUpdates(p.AllowedUpdates), DropPending: p.DropPendingUpdates}
	if p.URL != "" {
		if req.Webhook, err = r.parseWebhook(p); err != nil {
			return false, err
		}
	}
	// A slow body or DNS lookup must not let a stolen token set a webhook after it has been revoked.
	if err := r.reauthenticate(); err != nil {
		return false, err
	}
	_, err = call[*pb.SetBotWebhookResponse](r, req)
	return true, err
}

func (r *request) parseWebhook(p *setWebhookParams) (*pb.BotWebhook, error) {
	switch {
	case p.Certificate.upload != nil:
		return nil, unsupported("a self-signed certificate")
	case len(p.SecretToken) > maxSecretTokenBytes:
		return nil, badRequest("secret token is too long")
	case !secretTokenPattern.MatchString(p.SecretToken):
		return nil, badRequest("secret token contains unallowed characters")
	}
	webhook := &pb.BotWebhook{Url: p.URL, SecretToken: p.SecretToken, MaxConnections: defaultWebhookConnections}
	if !strings.Contains(p.URL, "://") {
		webhook.Url = "https://" + p.URL
	}
	if p.MaxConnections > 0 {
		webhook.MaxConnections = uint32(min(p.MaxConnections, maxWebhookConnections))
	}
	return webhook, r.checkWebhookURL(webhook.Url)
}

func (r *request) checkWebhookURL(address string) error {
	u, err := url.Parse(address)
	switch {
	case err != nil, len(address) > maxWebhookURLBytes, u.Hostname() == "", u.Scheme != "https" && u.Scheme != "http":
		return badRequest("invalid webhook URL specified")
	case r.bot.InsecureUrls:
		return nil
	case u.Scheme != "https":
		return badRequest("bad webhook: An HTTPS URL must be provided for webhook")
	case !slices.Contains(webhookPorts, u.Port()):
		return badRequest("bad webhook: Webhook can be set up only on ports 80, 88, 443 or 8443")
	}
	if err := outbound.CheckHost(r.ctx, u.Hostname()); err != nil {
		return badRequest("bad webhook: %v", err)
	}
	return nil
}

type deleteWebhookParams struct {
	DropPendingUpdates bool `json:"drop_pending_updates"`
}

func deleteWebhook(r *request, p *deleteWebhookParams) (bool, error) {
	return setWebhook(r, &setWebhookParams{DropPendingUpdates: p.DropPendingUpdates})
}

func getWebhookInfo(r *request, _ *noParams) (*WebhookInfo, error) {
	state, err := r.readQueue(&pb.ReadBotUpdatesRequest{})
	if err != nil {
		return nil, err
	}
	webhook := state.Webhook
	return &WebhookInfo{
		URL: webhook.GetUrl(), MaxConnections: webhook.GetMaxConnections(),
		LastErrorDate: webhook.GetLastErrorAt() / 1000, LastErrorMessage: webhook.GetLastError(),
		PendingUpdateCount: state.Queue.GetPending(), AllowedUpdates: state.Queue.GetAllowed(),
	}, nil
}
