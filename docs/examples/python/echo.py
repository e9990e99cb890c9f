"""Subscribes to an overlay over REST, and echoes each chat."""
import base64, json, os, ssl
from urllib.request import Request, urlopen

url = "https://10.0.0.1:8080/v1/overlays/office"
login = base64.b64encode(f"root:{os.environ['PASSWORD']}".encode()).decode()
headers = {"Authorization": f"Basic {login}", "Content-Type": "application/json"}
tls = ssl._create_unverified_context()  # like curl -k

def request(path, body=None):
    return urlopen(Request(url + path, body, headers), context=tls, timeout=45)

for line in request("/envelopes?types=chat"):
    if line.startswith(b"data:") and (event := json.loads(line[5:]).get("event")):
        print(event["text"], flush=True)
        request("/digests", json.dumps({**event, "type": "echo"}).encode()).close()
raise SystemExit("The node ended the stream")
