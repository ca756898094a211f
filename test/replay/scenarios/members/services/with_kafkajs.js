// A service that uses KafkaJS with its default logger, which prints JSON.
const { Kafka } = require("kafkajs");

/** @param {string} name */
function required(name) {
  const value = process.env[name];
  if (!value) throw new Error(`${name} is not set`);
  return value;
}

const database = required("DATABASE_URL");
const defect = process.env["DEFECT"];
const username = process.env["SASL_USER"];
const consumer = new Kafka({
  clientId: "shop",
  brokers: required("BOOTSTRAP").split(","),
  ssl: "TLS" in process.env,
  ...(username ? { sasl: { mechanism: "scram-sha-256", username, password: required("SASL_PASSWORD") } } : {}),
}).consumer({
  groupId: required("GROUP"),
  sessionTimeout: Number(process.env["SESSION_TIMEOUT_MS"] ?? 30000),
  ...(defect === "never-rejoins" ? { retry: { retries: 5, restartOnFailure: async () => false } } : {}),
});

/** @type {import("kafkajs").EachMessageHandler} */
async function eachMessage({ topic, partition, message, pause }) {
  JSON.parse(String(message.value));
  const response = await fetch(`${database}/store?partition=${partition}`);
  if ((await response.text()) === "pause") pause();
  if (defect === "commits-last") await consumer.commitOffsets([{ topic, partition, offset: message.offset }]);
}

async function main() {
  process.on("SIGTERM", () => void consumer.disconnect().then(() => process.exit(0)));
  await consumer.connect();
  await consumer.subscribe({ topics: [required("TOPIC")], fromBeginning: true });
  await consumer.run({ eachMessage, autoCommit: defect !== "commits-last" });
  if (defect === "never-rejoins") setInterval(() => {}, 60000); // the process outlives its consumer
}

void main();
