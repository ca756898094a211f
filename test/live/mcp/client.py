"""Starts the MCP server in the arguments, makes the calls on standard input, and prints the tools and the results as JSON."""

import asyncio
import json
import os
import sys

from mcp import ClientSession, StdioServerParameters
from mcp.client.stdio import stdio_client


async def main() -> None:
    calls = json.load(sys.stdin)
    server = StdioServerParameters(command=sys.argv[1], args=sys.argv[2:], env=dict(os.environ))
    async with stdio_client(server) as (read, write), ClientSession(read, write) as session:
        await session.initialize()
        tools = (await session.list_tools()).tools
        results = await asyncio.gather(*(session.call_tool(c["Tool"], json.loads(c["Arguments"])) for c in calls))
    json.dump({"tools": tools, "results": results}, sys.stdout, default=lambda model: model.model_dump(by_alias=True))


asyncio.run(main())
