package publicpages

import (
	"cmp"
	"time"
)

// An object is a schema.org item. The template encodes it as JSON, escaped for use in a script element.
type object map[string]any

// structuredData returns a page's JSON-LD metadata for search engines.
func (req *Request) structuredData(p *page) []object {
	tribe := object{"@type": "Organization", "name": p.Tribe.Name, "url": req.Origin + p.Tribe.Path}
	var all []object
	switch {
	case !p.Single:
		all = append(all, object{"@type": "Organization", "name": p.Tribe.Name, "url": tribe["url"], "description": p.Summary})
		for _, d := range p.Dates {
			all = append(all, req.event(d, tribe))
		}
	case p.Posts[0].Date != nil:
		all = append(all, req.event(p.Posts[0].Date, tribe))
	default:
		one := p.Posts[0]
		posting := object{
			"@type": "SocialMediaPosting", "url": req.Origin + one.Path, "headline": cmp.Or(one.Title, p.Summary),
			"datePublished": one.At.Format(time.RFC3339), "author": tribe,
		}
		if one.Named {
			posting["author"] = object{"@type": "Person", "name": one.Author}
		}
		all = append(all, posting)
	}
	for _, thing := range all {
		thing["@context"] = "https://schema.org"
		if p.Image != "" {
			thing["image"] = p.Image
		}
	}
	return all
}

func (req *Request) event(d *occurrence, organiser object) object {
	event := object{
		"@type": "Event", "name": d.Title, "description": d.description, "url": req.Origin + d.Path, "organizer": organiser,
		"startDate": d.Starts.Format(time.RFC3339), "endDate": d.Ends.Format(time.RFC3339), "eventStatus": "https://schema.org/EventScheduled",
	}
	if d.Cancelled {
		event["eventStatus"] = "https://schema.org/EventCancelled"
	}
	if at := d.Area; at != nil {
		event["location"] = object{
			"@type": "Place", "name": req.Language.Say("Near") + " " + at.String(),
			"geo": object{"@type": "GeoCoordinates", "latitude": at.Latitude, "longitude": at.Longitude},
		}
	}
	return event
}
