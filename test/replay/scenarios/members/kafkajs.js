// Runs a KafkaJS group member. README.md describes its commands.
const { createInterface } = require("node:readline");
const { setTimeout: sleep } = require("node:timers/promises");
const { Kafka, logLevel } = require("kafkajs");

const [, , , bootstrap = "", groupId = "", clientId = ""] = process.argv;
/** @type {import("kafkajs").ConsumerConfig} */
const config = { groupId };
/** @type {import("kafkajs").ConsumerRunConfig} */
const run = {};
/** @type {import("kafkajs").Consumer | undefined} */
let consumer;
/** What the handler does instead of `work`, by "PARTITION OFFSET". @type {Map<string, string>} */
const special = new Map();
/** The offsets that the commit timer has not committed yet. @type {Map<string, import("kafkajs").TopicPartitionOffset>} */
const uncommitted = new Map();
let fromBeginning = false;
let commitInterval = 0;
let commit = "";
let work = "0";

/** @type {Record<string, (value: string) => unknown>} */
const settings = {
  "session.timeout.ms": (value) => (config.sessionTimeout = Number(value)),
  "heartbeat.interval.ms": (value) => (config.heartbeatInterval = Number(value)),
  "max.poll.interval.ms": (value) => (config.rebalanceTimeout = Number(value)),
  "fetch.max.wait.ms": (value) => (config.maxWaitTimeInMs = Number(value)),
  "isolation.level": (value) => (config.readUncommitted = value !== "read_committed"),
  "enable.auto.commit": (value) => (run.autoCommit = value === "true"),
  "auto.commit.interval.ms": (value) => (commitInterval = Number(value)),
  "auto.offset.reset": (value) => (fromBeginning = value === "earliest"),
};

/** @type {import("kafkajs").EachMessageHandler} */
async function eachMessage({ topic, partition, message }) {
  const action = special.get(`${partition} ${message.offset}`) ?? work;
  if (action === "fail") throw new Error(`cannot process offset ${message.offset} of partition ${partition}`);
  // Block the event loop. Otherwise, fetches from a broker without any of the member's partitions still send heartbeats.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(action));
  const offset = String(Number(message.offset) + (commit === "same" ? 0 : 1));
  if (commit) await consumer?.commitOffsets([{ topic, partition, offset }]);
  else uncommitted.set(`${topic} ${partition}`, { topic, partition, offset });
}

/** @param {string[]} topics */
async function start(topics) {
  // The default logger writes to stdout, which carries the responses.
  /** @type {import("kafkajs").logCreator} */
  const logCreator = () => (entry) => console.error(entry.log.timestamp, entry.log.message);
  consumer = new Kafka({ clientId, brokers: bootstrap.split(","), logLevel: logLevel.INFO, logCreator }).consumer(config);
  await consumer.connect();
  for (let attempts = 30; ; await sleep(1000)) {
    try {
      await consumer.subscribe({ topics, fromBeginning });
      break;
    } catch (error) {
      if (--attempts === 0) throw error; // a new topic takes a moment to reach every broker
    }
  }
  if (commitInterval) {
    // KafkaJS commits after every batch despite autoCommitInterval, so an application that commits rarely needs a timer.
    run.autoCommit = false;
    setInterval(() => {
      consumer?.commitOffsets([...uncommitted.values()]).catch(console.error);
      uncommitted.clear();
    }, commitInterval);
  }
  void consumer.run({ ...run, eachMessage }); // resolves only after the member has joined
}

/** @param {string[]} words */
async function execute([command, ...args]) {
  const [first = "", second = "", third = ""] = args;
  switch (command) {
    case "set": {
      const set = settings[first];
      if (!set) throw new Error("unsupported setting");
      return set(second);
    }
    case "commit":
      commit = first;
      return;
    case "work":
      work = first;
      return;
    case "at":
      return special.set(`${first} ${second}`, third);
    case "start":
      return start(args);
    case "stop":
      return consumer?.disconnect();
    default:
      throw new Error("unknown command");
  }
}

async function main() {
  for await (const line of createInterface({ input: process.stdin })) {
    console.log(await execute(line.split(" ")).then(() => "ok", (error) => `error ${error}`));
  }
  process.exit(0); // without leaving the group
}

void main();
