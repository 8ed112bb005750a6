// Tills is a small service with a bug that shows only in a partition, and its mend. Its test finds the bug with labtest.
// Each line on standard input sells a ticket, and prints how many all tills have sold.
//
//	go run ./docs/examples/tills -name north
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"

	"hearsay/peer/node"
)

func main() {
	name := flag.String("name", "", "the till's name; no two may have the same")
	bug := flag.Bool("bug", false, "count in one value that all tills share")
	flag.Parse()
	topic := ownCount
	if *bug {
		topic = sharedCount
	}
	t, err := openTill(node.Config{Name: *name}, topic)
	if err != nil {
		log.Fatal(err)
	}
	if err := errors.Join(serve(context.Background(), t), t.node.Close()); err != nil {
		log.Fatal(err)
	}
}

func serve(ctx context.Context, t *till) error {
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		if _, err := t.sell(ctx); err != nil {
			return err
		}
		sold, err := t.sold(ctx)
		if err != nil {
			return err
		}
		fmt.Println(sold, "sold")
	}
	return lines.Err()
}
