package cli

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/httpapi"
	"kith/gateway/processors"
	"kith/gateway/translate"
)

// parties returns all to whom the settings let data of a tenant leave. A test finds a setting with an address that is missing here.
func (c Config) parties(tenant string) (all []processors.Party) {
	t := c.Tenants[tenant]
	named := func(id string, use *processors.Use, address string, usual processors.Label) {
		all = append(all, processors.Party{ID: id, Use: use, Address: address, Label: t.Processors[id].Over(usual)})
	}
	add := func(id string, use *processors.Use, address string) {
		if address != "" {
			named(id, use, address, processors.Label{})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Assistants)) {
		if a := c.Assistants[name]; a.Serves(tenant) {
			item := a.Item(name)
			named("assistant_"+name, processors.Assistant(item.Scopes), a.URL, processors.Label{Name: a.Provider, Privacy: a.Privacy, Elsewhere: a.Relayed})
			all[len(all)-1].Called = item.Name
		}
	}
	add("review_moderation", processors.Moderation, t.Review.Moderation.URL)
	add("review_webhook", processors.Reviewer, t.Review.Webhook.URL)
	add(processors.TranslatorID, processors.Translator, t.Translator.URL)
	add(processors.TranscriberID, processors.Transcriber, t.Transcriber.URL)
	add("webhook", processors.Webhook, t.Webhook.URL)
	if t.Webhook.Check != "" {
		named("webhook_check", processors.Checker, t.Webhook.URL, t.Processors["webhook"])
	}
	add("files", processors.Storage, c.Files.S3.URL)
	add("scanner", processors.Scanner, t.Scanner.URL)
	named("push_web", processors.WebPush, "", processors.Label{Name: processors.Browsers})
	if t.Push.FCM.KeyFile != "" {
		named("push_fcm", processors.Push, "", processors.Label{Name: "Google (Firebase Cloud Messaging)", Privacy: "https://firebase.google.com/support/privacy"})
	}
	if t.Push.APNs.KeyFile != "" {
		named("push_apns", processors.Push, "", processors.Label{Name: "Apple (Push Notification service)", Privacy: "https://www.apple.com/legal/privacy/"})
	}
	add("push_webhook", processors.PushWebhook, t.Push.Webhook.URL)
	if !c.hasAccounts(tenant) {
		return all
	}
	add("mail", processors.Mail, t.SignIn.Mail.Server)
	add("phone", processors.Phone, t.SignIn.Phone.URL)
	add("breached_passwords", processors.Passwords, t.SignIn.BreachedPasswords)
	for _, name := range slices.Sorted(maps.Keys(t.SignIn.Providers)) {
		p := t.SignIn.Providers[name]
		named("sign_in_"+name, processors.SignIn, p.Issuer, processors.Label{Name: p.Title})
	}
	return all
}

// checkProcessors reports what is wrong with the translator, the transcriber and the labels of a tenant.
func (c Config) checkProcessors(k *checker, tenant string) {
	t, key := c.Tenants[tenant], "tenants."+tenant
	k.lines(key+".translator.", t.Translator.Validate())
	k.lines(key+".transcriber.", t.Transcriber.Validate())
	var ids []string
	for _, p := range c.parties(tenant) {
		ids = append(ids, p.ID)
	}
	for _, id := range slices.Sorted(maps.Keys(t.Processors)) {
		if k.lines(key+".processors."+id+".", t.Processors[id].Validate()); !slices.Contains(ids, id) {
			k.refuse("%s.processors.%s is nobody who gets data with these settings; they are %s", key, id, strings.Join(ids, ", "))
		}
	}
}

// inForce has the settings with which data is sent right now. After a reload these are neither those of the start nor those
// of the file: some need a restart, and some may have failed.
type inForce struct {
	mu     sync.Mutex // guards config
	config Config
}

// change notes new settings of a tenant.
func (f *inForce) change(tenant string, change func(*Tenant)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	t := f.config.Tenants[tenant]
	change(&t)
	f.config.Tenants = maps.Clone(f.config.Tenants)
	f.config.Tenants[tenant] = t
}

// register returns the processors of a tenant.
func (n *node) register(tenant entity.Tenant) processors.Register {
	n.inForce.mu.Lock()
	c := n.inForce.config
	n.inForce.mu.Unlock()
	for name, t := range c.Tenants {
		if number, _ := n.host.Tenant(name); number == tenant {
			return processors.Register{Tenant: name, RunBy: t.RunBy, Parties: c.parties(name)}
		}
	}
	return processors.Register{}
}

// registrar answers the service Processors.
type registrar struct{ *node }

// Answer implements httpapi.Desk.
func (r registrar) Answer(from *httpapi.Visit, req proto.Message) (proto.Message, error) {
	return r.register(from.Caller.Tenant).List(req.(*pb.ListProcessorsRequest).Language), nil
}

// openTranslations lets people have messages translated and transcribed.
func (n *node) openTranslations() (err error) {
	tenants := map[entity.Tenant]translate.Tenant{}
	for name := range n.config.Tenants {
		number, _ := n.host.Tenant(name) // All tenants got one at the start.
		tenants[number] = n.config.translating(name)
	}
	n.translations, err = translate.New(translate.Deps{Registry: n.host.Registry, Node: n.host, Depot: n.depot, Register: n.register, Steady: steady, Log: n.log}, tenants)
	return err
}

func (c Config) translating(tenant string) translate.Tenant {
	return translate.Tenant{Name: tenant, Translator: c.Tenants[tenant].Translator, Transcriber: c.Tenants[tenant].Transcriber}
}
