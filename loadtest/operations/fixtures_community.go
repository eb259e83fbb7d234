package operations

import (
	"fmt"

	"kith.example/geo"
)

// The location of all users and places.
var (
	here     = geo.Point{Lat: 48.861, Lng: 2.336}
	cell     = fmt.Sprintf("cell: %q", geo.At(here, geo.Finest).String())
	district = geo.At(here, geo.Coarsest)
)

// communityFixtures grow tribes, pages and the people nearby.
var communityFixtures = []fixture{
	{name: "posts", usual: 200, build: buildPosts, ops: []operation{
		page("Posts.List", "$chat", "posts"),
		find("Posts.List", `$chat hashtag: "zebra"`, "zebra").named("hashtag"),
		page("Feed.List", "", "posts").by("$new"),
		call("Posts.Get", "$msg", "zebra"),
		call("Messages.Send", "$chat "+aPost, "seq"),
		find("Albums.List", "$chat", "Summer"),
		find("Meetups.List", "$chat", "Walk"),
		call("Tribes.Groups", "$chat", "Crew"),
	}},
	{name: "bookmarks", usual: 30, most: 300, build: buildBookmarks, ops: []operation{
		list("Favourites.List", "", "favourites"),
		list("Browsing.List", "", "records"),
		page("Consents.History", `purpose: "marketing"`, "entries"),
		call("Discovery.ListFeedback", "", `"interested":true`).linear(),
	}},
	{name: "comments", usual: 200, most: 99_000, build: buildComments, ops: []operation{
		page("Comments.List", "$msg order: OLDEST", "comments").named("oldest"),
		page("Comments.List", "$msg order: LATEST", "comments").named("latest"),
		page("Comments.List", "$msg order: HOT", "comments").named("hot"),
		call("Messages.Send", "$thread "+hello, "seq"),
		call("Posts.Get", "$msg", "hello"),
		call("Notices.List", "", `"notices":[{`),
	}},
	{name: "attendees", usual: 200, most: 99_000, build: buildAttendees, ops: []operation{
		page("Meetups.Attendees", "$msg state: GOING", "people"),
		call("Meetups.Get", "$msg", "Walk"),
		call("Meetups.List", "$chat", "Walk"),
		call("Meetups.Answer", "$msg state: GOING", "GOING").by(newUser).after(createMember),
		call("Tribes.Get", "$chat", "Hiking"),
		page("Tribes.MembershipLog", "$chat", "records"),
		call("Posts.Audience", "$chat", "PUBLIC"),
		call("Messages.Send", "$chat "+aPost, "seq"),
		call("Meetups.Cancel", "$msg", "").linear().last(),
	}},
	{name: "tribes", usual: 20, most: 1000, build: buildTribes, ops: []operation{
		page("Feed.List", "", "posts"),
		page("Tribes.List", "", "tribes"),
		call("Meetups.Mine", "", "Walk"),
	}},
	{name: "listings", usual: 200, build: buildListings, ops: []operation{
		page("Discovery.Find", `words: "hiking"`, "found"),
		find("Discovery.Find", `words: "hiking zebra"`, "Zebra").named("two words"),
		miss("Discovery.Find", `words: "zzzzzz"`, "found"),
		call("Discovery.Recommend", fmt.Sprintf("district: %q", district), "Hiking"),
		page("Places.Around", fmt.Sprint("district: ", district.District()), "places"),
	}},
	{name: "followers", usual: 200, most: 3000, build: buildFollowers, ops: []operation{
		page("Pages.Followers", `user_id: "$me"`, "user_ids"),
		page("Pages.Followed", `user_id: "$me"`, "user_ids"),
		call("Pages.Get", `user_id: "$me"`, "conversation_id"),
		call("Pages.Follow", `user_id: "$me"`, "conversation_id").by(newUser).after(createUser),
		call("Messages.Send", "$chat "+aPost, "seq"),
		call("Posts.OfPerson", `user_id: "user0"`, "hello"),
		find("Feed.List", "", "hello"),
	}},
	{name: "nearby", usual: 300, build: buildNearby, ops: []operation{
		call("Nearby.Find", "", `"nearby`),
		call("Nearby.Show", cell, "area").by(newUser).after(createUser, func(s *site) { s.consent(newUser, "nearby") }),
	}},
	{name: "photos", usual: 50, most: 500, build: buildPhotos, ops: []operation{
		page("Albums.Items", "$msg", "items"),
		call("Albums.Get", "$msg", "Summer"),
		page("Files.List", "", "files"),
	}},
}

// buildPosts fills a tribe with posts. $msg, an album and a meetup are older than them.
func buildPosts(s *site) {
	s.createTribe(0)
	createMember(s)
	s.call(me, "Tribes.CreateGroup", `tribe_id: $id name: "Crew"`)
	s.post(me, "$chat", "Albums.Create", `title: "Summer"`)
	s.post(me, "$chat", "Meetups.Create", meetup())
	s.vars["msg"] = s.post(me, "$chat", "Messages.Send", `content {post {text {text: "#zebra" entities {type: "hashtag" length: 6}}}} readers {kind: PUBLIC}`)
	s.each(s.size, func(int) { s.post(me, "$chat", "Messages.Send", aPost) })
}

// buildBookmarks has the user view, save and rate the posts of a tribe, and change a consent as often.
func buildBookmarks(s *site) {
	s.consent(me, "recommendations")
	createUser(s)
	s.setChat(s.newTribe(newUser))
	s.each(s.size, func(int) {
		post := s.post(newUser, "$chat", "Messages.Send", aPost)
		s.call(me, "Favourites.Set", "%s on: true", post)
		s.call(me, "Browsing.Record", "%s", post)
		s.call(me, "Discovery.SetFeedback", "%s rating: INTERESTED", post)
	})
	for range s.size {
		s.call(me, "Consents.Give", `purpose: "marketing" version: 1`)
		s.call(me, "Consents.Withdraw", `purpose: "marketing"`)
	}
}

func buildComments(s *site) {
	s.createTribe(s.size)
	s.vars["msg"] = s.post(me, "$chat", "Messages.Send", aPost)
	s.vars["thread"] = s.call(me, "Comments.Open", "$msg").chat()
	s.eachUser(func(member string) { s.post(member, "$thread", "Messages.Send", hello) })
}

func buildAttendees(s *site) {
	s.createTribe(s.size)
	s.vars["msg"] = s.post(me, "$chat", "Meetups.Create", meetup())
	s.eachUser(func(member string) { s.call(member, "Meetups.Answer", "$msg state: GOING") })
}

// buildTribes has the user join tribes, post in each, and attend a meetup in each.
func buildTribes(s *site) {
	s.eachUser(func(owner string) {
		tribe := s.newTribe(owner).chat()
		s.call(me, "Groups.Join", "%s", tribe)
		s.post(me, tribe, "Messages.Send", aPost)
		s.call(me, "Meetups.Answer", "%s state: GOING", s.post(owner, tribe, "Meetups.Create", meetup()))
	})
}

// buildListings creates public tribes, and puts as many groups on the map. The oldest tribe also has the word "zebra".
func buildListings(s *site) {
	s.consent(me, "recommendations")
	s.createTribe(0)
	s.call(me, "Tribes.Change", `$chat name: "Hiking Zebra" home: %q`, geo.At(here, geo.Coarsest+1))
	s.each(s.size, func(i int) {
		owner := fmt.Sprint("owner", i)
		s.call(tenant, "Users.Create", "user_id: %q", owner)
		s.call(owner, "Ages.Declare", adult)
		s.newTribe(owner)
		place := s.call(owner, "Groups.Create", `name: "Cafe" join_rule: OPEN history_hidden: true`).chat()
		s.call(owner, "Places.Put", "%s latitude: %v longitude: %v", place, here.Lat, here.Lng)
	})
}

// buildFollowers has the user follow each of their followers. Only user0 has posted.
func buildFollowers(s *site) {
	s.call(me, "Privacy.Set", "act: FOLLOW audience: EVERYBODY")
	s.setChat(s.call(me, "Pages.Open", ""))
	s.eachUser(func(other string) {
		s.call(other, "Privacy.Set", "act: FOLLOW audience: EVERYBODY")
		s.call(other, "Pages.Follow", `user_id: "$me"`)
		s.call(me, "Pages.Follow", "user_id: %q", other)
	})
	s.post("user0", s.call("user0", "Pages.Open", "").chat(), "Messages.Send", aPost)
}

func buildNearby(s *site) {
	show := func(user string) {
		s.consent(user, "nearby")
		s.call(user, "Nearby.Show", "%s", cell)
	}
	show(me)
	s.each(s.size, func(i int) {
		other := fmt.Sprint("nearby", i)
		s.call(tenant, "Imports.User", "user_id: %q first_name: %q", other, word(i))
		show(other)
	})
}

func buildPhotos(s *site) {
	s.createTribe(0)
	s.vars["msg"] = s.post(me, "$chat", "Albums.Create", `title: "Summer"`)
	for range s.size {
		s.call(me, "Albums.Add", "$msg items {image {media {ref: %q}}}", s.uploadImage(me))
	}
}
