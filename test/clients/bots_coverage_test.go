package clients

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// aiogram validates everything that it receives, so this test checks the shape of every result and update.
func TestBotsInterop_AiogramCoversGuide(t *testing.T) {
	t.Parallel()
	command := aiogramCommand(t, "bots/aiogram_coverage.py")
	b := startBotServer(t).createBot(t)
	output := b.run(t, command...)
	runScenarios(t, b)

	direct := b.directChat(t)
	for _, command := range []string{"/profile", "/media", "/messages"} {
		direct.say(t, command)
		direct.awaitReply(t, "Done "+command)
	}
	direct.call(t, "Messages.Edit", object{"seq": direct.say(t, "a typo"), "content": text("an edit")})
	direct.awaitReply(t, "Received an edit")
	direct.user.post(t, "Inline.Allow", object{"bot_id": b.UserID})
	must(t, checkJSON(direct.call(t, "Inline.Query", object{"bot_id": b.UserID, "query": "cats"}), `"title":"cats"`))

	channel := b.managedChat(t, "Channels.Create")
	post := channel.say(t, "a post")
	channel.awaitReply(t, "Received a post")
	channel.call(t, "Messages.Edit", object{"seq": post, "content": text("an edit")})
	channel.awaitReply(t, "Received an edit")

	group := b.managedChat(t, "Groups.Create")
	until(t, func() error { return checkJSON(group.call(t, "Pins.List", object{}), "Join at") })
	link := group.call(t, "Groups.CreateLink", object{"needs_approval": true}).at("link", "token")
	group.as(b.newUser(t, "Eve")).call(t, "Groups.AskToJoin", object{"link": link})
	group.awaitReply(t, "Declined Eve")
	group.say(t, "/group")
	group.awaitReply(t, "Done /group")

	supported := supportedByGuide(t)
	until(t, func() error {
		covered := strings.Fields(output.tail())
		supported = slices.DeleteFunc(supported, func(name string) bool { return slices.Contains(covered, name) })
		if len(supported) > 0 {
			return fmt.Errorf("bots/aiogram_coverage.py does not cover %v", supported)
		}
		return nil
	})
}

// supportedByGuide returns the methods and updates in the "Supported" columns of the guide.
func supportedByGuide(t *testing.T) (names []string) {
	guide, err := os.ReadFile(filepath.Join(repository, "docs/bots.md"))
	must(t, err)
	tables := regexp.MustCompile(`(?s)\| Supported \|.*?\n\n`).FindAllString(string(guide), -1)
	if len(tables) != 2 {
		t.Fatalf("the guide has %d tables of supported features, want 2", len(tables))
	}
	for _, row := range regexp.MustCompile("(?m)^\\|[^|]+\\| (`[^|]+)").FindAllStringSubmatch(tables[0]+tables[1], -1) {
		names = append(names, regexp.MustCompile(`\w+`).FindAllString(row[1], -1)...)
	}
	return names
}
