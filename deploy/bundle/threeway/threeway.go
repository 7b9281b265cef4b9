// Package threeway decides how to combine two independent changes to the same configuration file, such as a user's edit and a
// newly generated version. The generator, "ticketing apply" and the install scripts all use this rule.
package threeway

// Entry is a part of a file that is merged as a whole, such as a token or a setting.
type Entry interface {
	// ID is the same in all versions of the file.
	ID() string
	// Text differs if the entry differs. It is never empty.
	Text() string
}

// Texts returns the texts of entries by their IDs.
func Texts[E Entry](list []E) map[string]string {
	texts := make(map[string]string, len(list))
	for _, e := range list {
		texts[e.ID()] += e.Text()
	}
	return texts
}

// Merge returns onto with the changes that lead from before to after. These changes win over others to the
// same entry. Entries keep their places, and new ones come last.
func Merge[E Entry](onto, before, after []E) []E {
	was, is := Texts(before), Texts(after)
	pending := map[string][]E{} // an invalid file can have an ID twice, which its reader must see
	for _, e := range after {
		if was[e.ID()] != is[e.ID()] {
			pending[e.ID()] = append(pending[e.ID()], e)
		}
	}

	var merged []E
	takePending := func(id string) {
		merged = append(merged, pending[id]...)
		delete(pending, id)
	}
	for _, e := range onto {
		if was[e.ID()] == is[e.ID()] {
			merged = append(merged, e)
		}
		takePending(e.ID())
	}
	for _, e := range after {
		takePending(e.ID())
	}
	return merged
}
