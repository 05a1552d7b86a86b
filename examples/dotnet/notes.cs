#:sdk Microsoft.NET.Sdk.Web
#:property PublishAot=false
#:property InvariantGlobalization=true
// An ASP.NET Core server in one file: POST adds a note, and every request lists them.
var app = WebApplication.Create(args);
var writing = new Lock();

app.Map("/notes/", async (HttpRequest request) =>
{
    var note = request.HasFormContentType ? (await request.ReadFormAsync())["note"].ToString() : "";
    lock (writing)
    {
        using (var file = new FileStream("/data/notes", FileMode.Append))
        {
            file.Write(System.Text.Encoding.UTF8.GetBytes(note == "" ? "" : note + "\n"));
            file.Flush(flushToDisk: true);
        }
        return File.ReadAllText("/data/notes");
    }
});
app.Run("http://0.0.0.0:8000");
