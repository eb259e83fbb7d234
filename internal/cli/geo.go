package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"

	"kith/geo"
	"kith/internal/config"
)

// GeoCmd has the commands about the map.
type GeoCmd struct {
	Areas GeoAreasCmd `cmd:"" help:"Make a map of areas from a census, or check one against it."`
}

// GeoAreasCmd makes a map from a census.
type GeoAreasCmd struct {
	Census string `arg:"" type:"existingfile" help:"Text file. Each line has a number of people, a latitude and a longitude."`
	Map    string `arg:"" optional:"" help:"File for the map."`
	Square uint   `xor:"lines" placeholder:"METRES" help:"Each line is the centre of a square of a grid, whose longer side has this length. Default: 1000."`
	Towns  bool   `xor:"lines" help:"Each line is a whole town, whose people are spread around its centre."`
	Check  bool   `help:"Write nothing, and check the map against the census. Without a file, that is the one that is built in."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

// The side of a square in metres: that of most censuses, and one with which hardly a district is divided any more.
const usualSquare, maxSquare = 1000, 5000

// Help is what `kith geo areas --help` says below its first line.
func (GeoAreasCmd) Help() string {
	return "Examples:\n\n  kith geo areas grid.csv ours.areas\n  kith geo areas fine.csv ours.areas --square 100\n  kith geo areas grid.csv ours.areas --check\n\n" +
		"People nearby learn each other's area. In each one that is smaller than a district of 250 km², at least 1,000 people live. " +
		"The map that is built in estimates that from a list of towns; a census knows it. " +
		"It does not know where in a square people live, so they count for an area only if the whole square lies inside, however it is turned. " +
		"Squares of 1 km therefore give areas of 5 or 36 km² at best, also in a city; those of 100 m can give the finest. " +
		"Districts in which the census has nobody stay as they are. A tenant uses the map with areas = \"ours.areas\"."
}

// Run makes or checks it.
func (c *GeoAreasCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *GeoAreasCmd) Execute(out io.Writer) error {
	if c.Map == "" && !c.Check {
		return fmt.Errorf("name a file for the map, or add --check")
	}
	if c.Square > maxSquare {
		return fmt.Errorf("--square is %d; it must be at most %d", c.Square, maxSquare)
	}
	census, err := c.read()
	if err != nil {
		return fmt.Errorf("%s: %w", c.Census, err)
	}
	var areas *geo.Map
	if !c.Check {
		areas = census.Divide(geo.World())
	} else if areas, err = config.ReadAreas(c.Map); err != nil {
		return err
	}
	survey, err := census.Survey(areas)
	if err != nil {
		return fmt.Errorf("the map breaks its promise: %w", err)
	}
	if !c.Check {
		if err := os.WriteFile(c.Map, areas.Bytes(), 0o644); err != nil {
			return err
		}
	}
	if c.JSON {
		return printJSON(out, survey)
	}
	fmt.Fprintf(out, "%-10s %10s %10s %14s\n", "resolution", "km²", "areas", "people")
	for _, size := range survey {
		fmt.Fprintf(out, "%-10d %10.1f %10d %14.0f\n", size.Resolution, size.SquareKm, size.Areas, size.People)
	}
	_, err = fmt.Fprintf(out, "At least %d people live in each area that is smaller than a district.\n", geo.MinResidents)
	return err
}

func (c *GeoAreasCmd) read() (*geo.Census, error) {
	f, err := os.Open(c.Census)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	side := float64(cmp.Or(c.Square, usualSquare))
	if c.Towns {
		side = geo.Towns
	}
	census, err := geo.ReadCensus(f, side)
	if err != nil {
		return nil, err
	}
	if err = census.Validate(); err != nil && !errors.Is(err, geo.ErrEmptyCensus) && !c.Towns {
		err = fmt.Errorf("%w; if each line is a town, add --towns, and if it is a larger square, --square", err)
	}
	return census, err
}
