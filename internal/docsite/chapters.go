package docsite

import (
	"regexp"
	"strings"

	"kith.example/docs"
)

type page struct {
	Name, Title, About string
	text               func() string // renders the page as Markdown
	Method             *method       // set only for a method's reference page
}

// A chapter is a titled group of pages in the table of contents.
type chapter struct {
	Title string
	Pages []page
}

// chapters returns the pages that are not about one method.
func (s *site) chapters() []chapter {
	return []chapter{
		{"Start", []page{
			guide("tutorial", "Build a chat app with the TypeScript SDK, and add a community."),
			guide("install", "Set up a public server from the package, Docker or Kubernetes, with TLS and calls."),
		}},
		{"Run a server", []page{
			guide("configure", "Choose a profile, set limits and quotas, store files in S3, and keep data in one region."),
			guide("users", "Invite, find and delete users, reset passwords, and set up sign-up, email, SMS and single sign-on."),
			guide("backups", "Save the key, set up backups, restore, rotate keys, and repair a damaged store."),
			guide("upgrade", "Upgrade a server or a cluster, and roll back."),
			guide("monitor", "Use the console, health checks, Prometheus, traces and intrusion alerts."),
			guide("moderate", "Ban users, add staff, review reports and appeals, answer legal requests, and read the audit log."),
			guide("import", "Bring chats from Telegram, WhatsApp, Slack or your own backend."),
			guide("tenants", "Create tenants, set quotas with plans, and run the developer portal."),
			guide("cluster", "Add nodes, gateways and replica sets, and recover from failures."),
		}},
		{"Build an app", []page{
			guide("sdks", "Use TypeScript, Swift, Kotlin or Go, or generate a client for another language."),
			guide("api", "Call methods over HTTP or WebSocket, retry, handle errors, and write your own client."),
			guide("backend", "Sign tokens, call the API with a server key, receive webhooks, and check messages."),
			guide("accounts", "Add sign-in to your app, refresh tokens, manage devices, and recover a stolen account."),
			guide("chats", "Send, edit and search messages, and run groups and channels with roles, bans, threads and rooms."),
			guide("sync", "Receive live events, catch up after being offline, and count unread messages."),
			guide("files", "Upload and send photos, videos, voice messages, documents and stickers."),
			guide("push", "Notify browsers, iPhones and Android phones."),
			guide("calls", "Make voice and video calls between two users or in a group."),
			guide("privacy", "Handle privacy rules, blocks, consent and minors, and export or delete an account."),
			guide("encryption", "Use secret chats and encrypted groups, and learn what they protect."),
			guide("tribes", "Run communities with posts, meetups, albums, a feed and public pages."),
			guide("location", "Find nearby users and places, detect encounters, and share live locations."),
			guide("bots", "Write a bot with any Telegram library."),
			guide("assistants", "Add a language model, control what it reads, and translate or transcribe messages."),
			guide("billing", "Sell premium, goods and ads through Stripe, and see when Kith refunds."),
			guide("mobile-app", "Build the iOS and Android app under your own name."),
			guide("easemob", "Keep using Easemob's REST API and callbacks."),
		}},
		{"Look up", []page{
			guide("guarantees", "What you can rely on for durability, ordering, access and deletion."),
			guide("limitations", "What is missing, the main trade-offs, and what is untested."),
			guide("performance", "Measured costs, and how large a machine you need."),
			guide("cli", "Every kith command, and the exit codes."),
			guide("policy", "Every tenant policy key, with its default in each profile."),
			guide("claims", "What the privacy policy of each profile promises, and how each promise is checked."),
			guide("encryption-protocol", "The formats and rules for a client with end-to-end encryption."),
			guide("design", "Why Kith is built as it is."),
			guide("glossary", "The terms of the API, the guides and the code."),
			{Name: "events", Title: "Events and signals", About: "Every event and signal that the server sends to clients.", text: s.eventsPage},
			{Name: "errors", Title: "Error reasons", About: "Every error, with its code, reason and parameters.", text: s.errorsPage},
			{Name: "types", Title: "Types", About: "The types used in requests, replies and events.", text: s.typesPage},
			{Name: "limits", Title: "Limits", About: "The size, count and time limits in effect on the server.", text: s.limitsPage},
			{Name: "proto", Title: "Protocol Buffers", About: "The public API as .proto files, for client generators.", text: s.protoPage},
		}},
	}
}

// repositoryLink matches a Markdown link that leaves docs/, and captures its text and path.
var repositoryLink = regexp.MustCompile(`\[([^\]]+)\]\(\.\./([^)#]+)[^)]*\)`)

// guide returns the page for a file in docs/. The server lacks the rest of the repository, so a link to it becomes a path.
func guide(name, about string) page {
	text := string(must(docs.Files.ReadFile(name + ".md")))
	title, _, _ := strings.Cut(strings.TrimPrefix(text, "# "), "\n")
	return page{
		Name:  name,
		Title: title,
		About: about,
		text:  func() string { return repositoryLink.ReplaceAllString(text, "$1 (`$2` in the repository)") },
	}
}
