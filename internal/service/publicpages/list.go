package publicpages

import (
	"encoding/xml"
	"strconv"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// The tribe list and the sitemap let search engines discover the public pages. Both search the directory
// anonymously, which returns only tribes that are published on the web.

// SitemapPath is the sitemap's URL path, as advertised in robots.txt.
const SitemapPath = "/sitemap.xml"

// sitemapPages limits the sitemap to the first pages of the tribe list, which hold the 100 largest tribes.
// Crawlers reach the rest through a link to the next page.
const sitemapPages = 5

func (req *Request) tribes(cursor string) (*pb.DiscoverResponse, *entity.Error) {
	return query[*pb.DiscoverResponse](req, &pb.CollectDiscoveredRequest{Filter: &pb.DiscoverRequest{Cursor: cursor}})
}

func tribePath(id uint64) string { return Prefix + strconv.FormatUint(id, 10) }

func (req *Request) list() ([]byte, *entity.Error) {
	found, err := req.tribes(req.After)
	if err != nil {
		return nil, err
	}
	p := &page{
		Language:  req.Language,
		Style:     StylePath,
		Title:     req.Language.Say("Public tribes"),
		List:      true,
		Canonical: req.Origin + Prefix + after(req.After),
	}
	if req.Client {
		p.Join = "/#/t/discover"
	}
	for _, t := range found.Found {
		p.Tribes = append(p.Tribes, &tribe{
			Name:        t.Name,
			Initial:     initial(t.Name),
			Path:        tribePath(t.ConversationId),
			Members:     int(t.Members),
			Hue:         hue(strconv.FormatUint(t.ConversationId, 10)),
			Description: []span{{Text: summary(t.Description)}},
			Tags:        t.Tags,
		})
	}
	if found.Cursor != "" {
		p.Next = Prefix + after(found.Cursor)
	}
	return render(p), nil
}

// Sitemap returns an XML sitemap (see sitemaps.org) of the tribe list and the largest tribes. Crawlers
// find posts through each tribe's page.
func (req *Request) Sitemap() ([]byte, *entity.Error) {
	type url struct {
		Address string `xml:"loc"`
	}
	all := []url{{req.Origin + Prefix}}
	cursor := ""
	for n := 0; n == 0 || n < sitemapPages && cursor != ""; n++ {
		found, err := req.tribes(cursor)
		if err != nil {
			return nil, err
		}
		for _, t := range found.Found {
			all = append(all, url{req.Origin + tribePath(t.ConversationId)})
		}
		cursor = found.Cursor
	}
	if cursor != "" {
		all = append(all, url{req.Origin + Prefix + after(cursor)})
	}
	body, _ := xml.Marshal(struct { // Marshaling strings cannot fail.
		XMLName xml.Name `xml:"http://www.sitemaps.org/schemas/sitemap/0.9 urlset"`
		URLs    []url    `xml:"url"`
	}{URLs: all})
	return append([]byte(xml.Header), body...), nil
}
