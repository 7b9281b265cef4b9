// Command recipes runs the Go recipes of docs/libraries/schedulers.md for internal/test/recipetest.
// Its argument names the scheduler.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/go-co-op/gocron/v2"
	_ "github.com/jackc/pgx/v5/stdlib"
	"github.com/robfig/cron/v3"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/fence"
)

const schedule = "* * * * *"

var db *sql.DB

func main() {
	broker, err := client.Connect()
	if err != nil {
		log.Fatal(err)
	}
	if db, err = sql.Open("pgx", os.Getenv("DATABASE_URL")); err != nil {
		log.Fatal(err)
	}
	start := startCron
	if os.Args[1] == "gocron" {
		start = startGocron
	}
	for key := range strings.SplitSeq(os.Getenv("JOBS"), ",") {
		if err := start(context.Background(), broker, key); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println("ready")
	select {}
}

func startCron(ctx context.Context, broker *client.Broker, key string) error {
	job, err := broker.Job(ctx, key, client.HoldOptions{Schedule: schedule, Location: time.UTC}, work)
	if err != nil {
		return err
	}
	scheduler := cron.New(cron.WithLocation(time.UTC))
	if _, err := scheduler.AddFunc(schedule, job); err != nil {
		return err
	}
	scheduler.Start()
	return nil
}

func startGocron(ctx context.Context, broker *client.Broker, key string) error {
	job, err := broker.Job(ctx, key, client.HoldOptions{Schedule: schedule, Location: time.UTC}, work)
	if err != nil {
		return err
	}
	scheduler, err := gocron.NewScheduler(gocron.WithLocation(time.UTC))
	if err != nil {
		return err
	}
	if _, err := scheduler.NewJob(gocron.CronJob(schedule, false), gocron.NewTask(job)); err != nil {
		return err
	}
	scheduler.Start()
	return nil
}

func work(ctx context.Context, lock *client.Ticket) error {
	key, tick := lock.Key(), lock.Tick().Unix()
	fmt.Println("started", key, tick)
	defer fmt.Println("ended", key, tick)

	for gate := filepath.Join(os.Getenv("GATES"), fmt.Sprint(key, ".", tick)); exists(gate); {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		time.Sleep(100 * time.Millisecond)
	}

	// Without the cancellation, only the fence stops a holder that was frozen.
	return fence.PostgreSQL(db).Once(context.WithoutCancel(ctx), lock, func(tx *sql.Tx) error {
		_, err := tx.Exec("INSERT INTO ticks VALUES ($1, $2, $3)", key, tick, os.Getenv("INSTANCE"))
		return err
	})
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
