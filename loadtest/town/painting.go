package town

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"math"

	"kith/actors/pb"
	"kith/gateway/client"
)

// painted stands in a script for a picture that is uploaded as people upload theirs.
const painted = "painted"

// upload paints a picture, and uploads it for a resident.
func (t *Town) upload(ctx context.Context, p *resident) (*pb.Media, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	token, err := t.tokenOf(p)
	if err != nil {
		return nil, err
	}
	var file bytes.Buffer
	if err := jpeg.Encode(&file, sunset{}, &jpeg.Options{Quality: 90}); err != nil {
		return nil, err
	}
	ref, err := client.Upload(ctx, t.HTTP, token, "sunset.jpg", int64(file.Len()), &file)
	if err != nil {
		return nil, fmt.Errorf("%s uploads a picture: %w", p.ID, err)
	}
	return &pb.Media{Ref: ref}, nil
}

// sunset is a picture of the sun over the bay.
type sunset struct{}

func (sunset) ColorModel() color.Model { return color.RGBAModel }
func (sunset) Bounds() image.Rectangle { return image.Rect(0, 0, photoWidth, photoHeight) }

// horizon is where the sea begins. Places are in heights of the picture.
const horizon = 0.6

func (sunset) At(column, row int) color.Color {
	x, y := float64(column)/photoHeight, float64(row)/photoHeight
	c := aboveSea(x, y)
	if depth := y - horizon; depth > 0 { // The sea mirrors it, in waves that grow towards the viewer.
		wave := math.Sin(70*math.Log(depth+0.06)+2*math.Sin(9*x+40*y)) * (0.008 + 0.2*depth)
		c = aboveSea(x+wave, horizon-0.8*depth).towards(paint{18, 44, 84}, 0.25+1.4*depth)
	}
	return color.RGBA{uint8(c[0]), uint8(c[1]), uint8(c[2]), 255}
}

func aboveSea(x, y float64) paint {
	const edge = photoHeight / 2 // Outlines are two pixels wide.
	fromSun := math.Hypot(x-0.95, y-0.48)
	c := paint{46, 58, 120}.towards(paint{222, 108, 124}, y/0.4).towards(paint{255, 184, 108}, (y-0.36)/0.24)
	c = c.towards(paint{255, 214, 150}, math.Exp(-7*fromSun)).towards(paint{255, 244, 214}, (0.06-fromSun)*edge)
	far := horizon - 0.17*math.Exp(-9*(x-0.3)*(x-0.3)) - 0.07*math.Exp(-30*(x-1.45)*(x-1.45)) + 0.005*math.Sin(31*x) + 0.008
	near := horizon - 0.22*math.Exp(-12*x*x) + 0.004*math.Sin(47*x) + 0.008
	return c.towards(paint{104, 72, 116}, (y-far)*edge).towards(paint{48, 42, 82}, (y-near)*edge)
}

// A paint has red, green and blue from 0 to 255.
type paint [3]float64

// towards mixes in a share of another paint.
func (p paint) towards(other paint, share float64) paint {
	for i := range p {
		p[i] += (other[i] - p[i]) * min(max(share, 0), 1)
	}
	return p
}
