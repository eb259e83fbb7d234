package config

import (
	"maps"
	"slices"

	"kith.example/actors/feature/billing/payments"
	"kith.example/actors/user"
	"kith.example/internal/legal/processors"
)

// assistantPrefix is the prefix of processor IDs for assistant providers.
const assistantPrefix = "assistant_"

// Parties returns every external party that can receive a tenant's data under this configuration. A test
// checks that it covers every setting that holds an address.
func (c Config) Parties(tenant string) (all []processors.Party) {
	t := c.Tenants[tenant]
	named := func(id string, use *processors.Use, address string, usual processors.Label) {
		// The server's label wins, so that a tenant cannot declare another region for a shared processor.
		p := processors.Party{ID: id, Use: use, Address: address, Label: c.Processors[id].WithDefaults(t.Processors[id]).WithDefaults(usual)}
		if _, local := p.DisplayName(); local && p.Region == "" {
			p.Region = c.Region
		}
		all = append(all, p)
	}
	add := func(id string, use *processors.Use, address string) {
		if address != "" {
			named(id, use, address, processors.Label{})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Assistants)) {
		if a := c.Assistants[name]; a.Serves(tenant) && !c.IsPortalTenant(tenant) {
			item := a.Item(name)
			named(assistantPrefix+name, processors.Assistant(item.Scopes), a.URL, processors.Label{Name: a.Provider, Privacy: a.Privacy, Elsewhere: a.Relayed})
			all[len(all)-1].Called = item.Name
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.MCPServers)) {
		named(processors.MCPServerPrefix+name, processors.MCPServer, t.MCPServers[name].URL, processors.Label{})
		all[len(all)-1].Called = name
	}
	add("review_moderation", processors.Moderation, t.Review.Moderation.URL)
	add("review_webhook", processors.Reviewer, t.Review.Webhook.URL)
	add("content_review_moderation", processors.ContentReview, t.ContentReview.Moderation.URL)
	add("content_review_webhook", processors.ContentReview, t.ContentReview.Webhook.URL)
	add(processors.TranslatorID, processors.Translator, t.Translator.URL)
	add(processors.TranscriberID, processors.Transcriber, t.Transcriber.URL)
	if t.Premium.StripeSecret != "" && t.sellsAds() {
		named("ads", processors.AdBilling, "", processors.Label{Name: "Stripe", Privacy: "https://stripe.com/privacy"})
	}
	if t.Premium.StripeSecret != "" && (t.Premium.Enabled || !t.sellsAds()) {
		named("premium", processors.PremiumBilling, "", processors.Label{Name: "Stripe", Privacy: "https://stripe.com/privacy"})
	}
	if c.IsPortalTenant(tenant) && c.Platform.StripeSecret != "" {
		named("plans", processors.PlanBilling, "", processors.Label{Name: "Stripe", Privacy: "https://stripe.com/privacy"})
	}
	add("webhook", processors.Webhook, t.Webhook.URL)
	if t.Webhook.Check != "" {
		named("webhook_check", processors.Checker, t.Webhook.URL, t.Processors["webhook"])
	}
	for _, id := range slices.Sorted(maps.Keys(t.Callbacks)) {
		named("callback_"+id, t.callbackUse(id), t.Callbacks[id].URL, t.Processors[callbacksProcessor])
	}
	if payments.Enabled(&t.Policy) {
		named("bot_payments", processors.BotPayments, "", processors.Label{Name: "Stripe", Privacy: "https://stripe.com/privacy"})
	}
	add("files", processors.Storage, c.Files.S3.URL)
	add("call_relay", processors.CallRelay, c.Calls.ExternalAddress())
	add("livekit", processors.GroupCalls, c.Calls.LiveKit.URL)
	add("backups", processors.Backups, c.Backup.S3.URL)
	add("map", processors.MapTiles, c.Map.TileURL)
	add("gifs", processors.GIFSearch, c.GIFs.URL)
	add("scanner", processors.Scanner, t.Scanner.URL)
	named("push_web", processors.WebPush, "", processors.Label{Name: processors.Browsers})
	if t.Push.Offer().FCM {
		named("push_fcm", processors.Push, "", processors.Label{
			Name:    "Google (Firebase Cloud Messaging)",
			Privacy: "https://firebase.google.com/support/privacy",
		})
	}
	if t.Push.Offer().APNs {
		named("push_apns", processors.Push, "", processors.Label{Name: "Apple (Push Notification service)", Privacy: "https://www.apple.com/legal/privacy/"})
	}
	add("push_webhook", processors.PushWebhook, t.Push.Webhook.URL)
	if !c.HasAccounts(tenant) {
		return all
	}
	add("mail", processors.Mail, t.SignIn.Mail.Server)
	add("phone", processors.Phone, t.SignIn.Phone.Address())
	add("breached_passwords", processors.Passwords, t.SignIn.BreachedPasswords)
	for _, name := range slices.Sorted(maps.Keys(t.SignIn.Providers)) {
		p := t.SignIn.Providers[name]
		named("sign_in_"+name, p.Use(), p.Issuer, processors.Label{Name: p.Title})
	}
	return all
}

// recipientsOf returns the recipients of a tenant's data, keyed by consent purpose. Users see these
// recipients before they consent.
func (c Config) recipientsOf(tenant string) map[string][]string {
	all := map[string][]string{}
	for _, p := range c.Parties(tenant) {
		if p.IsOutside(c.Region) {
			all[user.CrossBorder.Name] = append(all[user.CrossBorder.Name], p.Use.Title()+": "+p.Identity()+", "+p.Region)
		}
		identity := p.Identity()
		if p.Use == processors.MCPServer { // Unrelated servers can share a domain, or have none.
			identity += " · " + p.Called
		}
		// The push consent names no provider, because the device determines it.
		if purpose := purposeOf(p); purpose != "" && purpose != "push" && !slices.Contains(all[purpose], identity) {
			all[purpose] = append(all[purpose], identity)
		}
	}
	return all
}
