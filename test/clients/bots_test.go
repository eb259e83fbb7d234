package clients

import (
	"bytes"
	"image"
	"image/png"
	"path"
	"slices"
	"testing"

	"kith.example/internal/demo/fakepayment"
)

// Each library implements the same bot. The scenarios in this file act as its users, through the native API.

func TestBots_Grammy(t *testing.T) {
	requireNode(t)
	testLibrary(t, func(t *testing.T, b *botAccount) { b.run(t, "node", "bots/grammy.mjs") })
}

func TestBots_Telegraf(t *testing.T) {
	requireNode(t)
	testLibrary(t, func(t *testing.T, b *botAccount) { b.run(t, "node", "bots/telegraf.mjs") })
}

func TestBots_GoTelegram(t *testing.T) { testLibrary(t, startGoBot) }

func TestBotsInterop_Aiogram(t *testing.T) {
	command := aiogramCommand(t, "bots/aiogram_bot.py")
	testLibrary(t, func(t *testing.T, b *botAccount) { b.run(t, command...) })
}

// testLibrary runs all scenarios, once with polling and once with a webhook.
func testLibrary(t *testing.T, startBot func(*testing.T, *botAccount)) {
	t.Parallel()
	s := startBotServer(t)
	for name, secret := range map[string]string{"polling": "", "webhook": "a-secret"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := s.createBot(t)
			b.webhookSecret = secret
			startBot(t, b)
			runScenarios(t, b)
		})
	}
}

func runScenarios(t *testing.T, b *botAccount) {
	testEcho(t, b.directChat(t))
	testModerator(t, b.managedChat(t, "Groups.Create"))
	testQuiz(t, b.directChat(t))
	testShop(t, b.directChat(t))
}

func testEcho(t *testing.T, chat botChat) {
	chat.say(t, "/start")
	chat.awaitMenu(t)
	chat.awaitReply(t, `"Hello, Ann!"`, `{"length":3,"offset":7,"type":"bold"}`)

	formatted := object{"text": "😀 привет", "entities": []object{{"type": "strike", "offset": 3, "length": 6}}}
	chat.call(t, "Messages.Send", object{"content": object{"text": formatted}})
	chat.awaitReply(t, `"😀 привет"`, `{"length":6,"offset":3,"type":"strike"}`)

	var photo bytes.Buffer
	must(t, png.Encode(&photo, image.NewGray(image.Rect(0, 0, 40, 30))))
	chat.call(t, "Messages.Send", object{"content": object{"image": object{"media": chat.upload(t, "a.png", photo.Bytes()), "caption": "Look"}}})
	if got := chat.download(t, chat.awaitReply(t, `"caption":"Look"`), "image"); !bytes.Equal(got, photo.Bytes()) {
		t.Errorf("photo = %x, want %x", got, photo.Bytes())
	}

	// Every library encodes this file name differently.
	const name = "отчёт (1).txt"
	document := bytes.Repeat([]byte("a line\r\n--\r\n"), 20_000)
	chat.call(t, "Messages.Send", object{"content": object{"file": object{"media": chat.upload(t, name, document), "name": name}}})
	if got := chat.download(t, chat.awaitReply(t, `"name":"copy of `+name+`"`), "file"); !bytes.Equal(got, document) {
		t.Errorf("the copy (%d bytes) differs from the document (%d bytes)", len(got), len(document))
	}
}

func testModerator(t *testing.T, group botChat) {
	link := path.Base(group.awaitReply(t, "Join at http").text())
	until(t, func() error { return checkJSON(group.call(t, "Pins.List", object{}), link) })

	bob := group.as(group.bot.newUser(t, "Bob"))
	bob.call(t, "Groups.AskToJoin", object{"link": link})
	group.awaitReply(t, "Welcome, Bob")
	attempt := bob.say(t, "/ban")
	group.awaitReply(t, "Only the owner can ban")

	bob.say(t, "Cheap pills at https://spam.example/buy")
	group.awaitReply(t, "Bob is restricted")
	if checkJSON(group.user.messages(t, group.id), "pills") == nil {
		t.Error("the spam was not deleted")
	}
	bob.user.refused(t, "denied", "Messages.Send", object{"conversation_id": group.id, "content": text("Hello?")})

	group.call(t, "Messages.Send", object{"content": text("/ban"), "reply": object{"seq": attempt}})
	group.awaitReply(t, "Bob is kicked")
	bob.user.refused(t, "denied", "Groups.AskToJoin", object{"conversation_id": group.id, "link": link})
}

func testQuiz(t *testing.T, chat botChat) {
	phone := chat.user.device(t, "phone", speaksJSON)
	chat.say(t, "/quiz")
	menu := chat.awaitReply(t, "Choose a topic")

	chat.call(t, "Bots.Press", object{"seq": menu.Seq, "data": "math"})
	phone.until("the answer to the button", func() bool {
		return slices.ContainsFunc(phone.signals, func(signal []byte) bool { return bytes.Contains(signal, []byte("Good luck")) })
	})
	if edited := chat.awaitReply(t, "Topic: math"); edited.Seq != menu.Seq || edited.Body["markup"] != nil {
		t.Errorf("edited message = %v, want message %d without a keyboard", edited, menu.Seq)
	}

	// Kith numbers the options from 1, and Telegram from 0.
	quiz := chat.awaitReply(t, "2 + 2?")
	chat.call(t, "Polls.Vote", object{"seq": quiz.Seq, "options": []int{2}})
	chat.awaitReply(t, "You chose 1")
	must(t, checkJSON(chat.call(t, "Polls.List", object{"seqs": []uint64{quiz.Seq}}), `"solution":{"option":2}`))
}

func testShop(t *testing.T, chat botChat) {
	chat.say(t, "/buy")
	invoice := chat.awaitReply(t, "Blue cotton")
	address := object{"country_code": "GB", "city": "London", "street_line1": "1 High Street", "post_code": "N1 1AA"}
	order := chat.call(t, "Payments.Begin", object{"seq": invoice.Seq, "order_info": object{"shipping_address": address}}).at("order", "order_id")
	until(t, func() error {
		return checkJSON(chat.user.post(t, "Payments.GetOrder", object{"order_id": order}), `"READY"`)
	})
	checkout := chat.user.post(t, "Payments.Checkout", object{"order_id": order, "shipping_option_id": "post"})
	must(t, fakepayment.Pay(checkout["url"].(string)))
	chat.awaitReply(t, "Paid 2500 USD, shipping to London")
}
